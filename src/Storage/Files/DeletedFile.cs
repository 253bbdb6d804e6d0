using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Files;

/// <summary>A large file without a name. Its space stays taken until it is shortened or disposed.</summary>
internal sealed class DeletedFile : IDisposable
{
    private readonly SafeFileHandle _file;

    private DeletedFile(SafeFileHandle file) => (_file, Length) = (file, RandomAccess.GetLength(file));

    public long Length { get; private set; }

    /// <summary>Deletes a file as <see cref="File.Delete"/> does.</summary>
    /// <returns>Null for one that is small, has another name or is not ours to change.</returns>
    public static DeletedFile? Delete(string path)
    {
        SafeFileHandle? file = LargeFile.Open(path);
        try
        {
            File.Delete(path);
            if (file is null || LargeFile.CountNames(file) != 0) return null;
            var deleted = new DeletedFile(file);
            file = null;
            return deleted;
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>Frees the last bytes; nothing while anybody else has the file open.</summary>
    /// <exception cref="IOException">Also where the file system cannot tell that.</exception>
    public void Shorten(long bytes)
    {
        if (LargeFile.HasOtherUser(_file) ?? throw DiskIo.Failure("fcntl")) return;
        Length = Math.Max(0, Length - bytes);
        LargeFile.Shorten(_file, Length);
    }

    public void Dispose() => _file.Dispose();
}
