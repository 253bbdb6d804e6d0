using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Platform.Linux;
using Consul.Fast.Net.Platform.Portable;

namespace Consul.Fast.Net.Tests.Platform;

public sealed class FileCallsTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Lock_excludes_either_platform(bool holderIsPortable, bool otherIsPortable)
    {
        string path = Path.Combine(_directory.FullName, "lock");
        using IDisposable? held = Calls(holderIsPortable).TryLock(path, out _);
        Assert.NotNull(held);
        Assert.Null(Calls(otherIsPortable).TryLock(path, out string holder));
        Assert.Equal(holderIsPortable ? $"{Environment.ProcessId}" : "", holder);
    }

    [Fact]
    public void Portable_directory_sync_leaves_no_file()
    {
        Calls(isPortable: true).SyncDirectory(_directory.FullName);
        Assert.Empty(_directory.GetFileSystemInfos());
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private static IFileCalls Calls(bool isPortable) => isPortable ? new PortableFileCalls() : new LinuxFileCalls();
}
