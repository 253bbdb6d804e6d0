using Consul.Fast.Daemon.Host;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Host;

public sealed class PidFileTests : IDisposable
{
    /// <summary>The ID of a process that always runs.</summary>
    private const string Running = "1\n";

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("")]
    [InlineData("text")]
    [InlineData("-1")]
    [InlineData("2147483647")]
    public void File_without_a_running_process_is_replaced_before_the_start(string content)
    {
        File.WriteAllText(_path, content);

        using (new PidFile(_path, NullLogger.Instance)) Assert.Equal($"{Environment.ProcessId}", File.ReadAllText(_path));

        Assert.False(File.Exists(_path));
    }

    [Fact]
    public void Failed_start_leaves_the_file_of_a_running_process()
    {
        File.WriteAllText(_path, Running);

        new PidFile(_path, NullLogger.Instance).Dispose();

        Assert.Equal(Running, File.ReadAllText(_path));
    }

    [Fact]
    public void Exit_leaves_a_file_that_another_agent_has_written_since()
    {
        using (new PidFile(_path, NullLogger.Instance)) File.WriteAllText(_path, Running);

        Assert.Equal(Running, File.ReadAllText(_path));
    }
}
