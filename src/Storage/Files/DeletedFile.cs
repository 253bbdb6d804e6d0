using Consul.Fast.Net.Platform;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Files;

/// <summary>A large file that is unlinked but still open. Its disk space stays allocated until it is truncated or disposed.</summary>
internal sealed class DeletedFile : IDisposable
{
    private readonly SafeFileHandle _file;

    private DeletedFile(SafeFileHandle file) => (_file, Length) = (file, RandomAccess.GetLength(file));

    public long Length { get; private set; }

    /// <summary>Deletes a file as <see cref="File.Delete"/> does.</summary>
    /// <returns>Null if the file is small, has another hard link or is not writable.</returns>
    public static DeletedFile? Delete(string path)
    {
        SafeFileHandle? file = CurrentPlatform.Files.DetectsSharing ? LargeFile.Open(path) : null;
        try
        {
            File.Delete(path);
            if (file is null || CurrentPlatform.Files.CountNames(file) != 0) return null;
            var deleted = new DeletedFile(file);
            file = null;
            return deleted;
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>Truncates the file by the given number of bytes. Does nothing while the file is open elsewhere.</summary>
    /// <exception cref="IOException">Also thrown if the file system cannot tell whether the file is open elsewhere.</exception>
    public void Shorten(long bytes)
    {
        if (CurrentPlatform.Files.HasOtherUser(_file) ?? throw new IOException("cannot tell whether the file is in use")) return;
        Length = Math.Max(0, Length - bytes);
        LargeFile.Shorten(_file, Length);
    }

    public void Dispose() => _file.Dispose();
}
