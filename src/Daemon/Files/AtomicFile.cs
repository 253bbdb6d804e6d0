using Consul.Fast.Net;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Files;

/// <summary>
/// Replaces a file atomically: after a crash, it has either the old or the new content. Only <see cref="Prepare"/> can fail for lack of
/// disk space, so several files can be prepared before the first one is renamed into place.
/// </summary>
internal sealed class AtomicFile : IDisposable
{
    private readonly string _path;
    private readonly string _temporary;
    private bool _placed;

    private AtomicFile(string path, string temporary)
    {
        _path = path;
        _temporary = temporary;
    }

    /// <param name="durable">Sync the content before the rename, and the directory after it.</param>
    public static void Write(string path, ReadOnlySpan<byte> content, bool durable)
    {
        using AtomicFile file = Prepare(path, content, durable);
        file.Replace();
        if (durable) DiskSync.SyncParentDirectory(path);
    }

    /// <summary>Writes the new content to a temporary file next to the target.</summary>
    /// <param name="durable">Whether to fsync the content.</param>
    public static AtomicFile Prepare(string path, ReadOnlySpan<byte> content, bool durable)
    {
        string temporary = durable ? $"{path}-{Guid.NewGuid()}.tmp" : path + ".tmp";
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = 0 };
        try
        {
            using var stream = new FileStream(temporary, options.WithMode(PlatformFiles.PrivateFile));
            DataOwner.Apply(temporary);
            stream.Write(content);
            if (durable) DiskSync.SyncFile(stream);
        }
        catch
        {
            File.Delete(temporary);
            throw;
        }

        return new AtomicFile(path, temporary);
    }

    /// <summary>Deletes the temporary files of durable writes that a crash has interrupted. They may hold keys.</summary>
    /// <param name="depth">How many levels of subdirectories to include.</param>
    public static void DeleteLeftovers(string directory, int depth = 0)
    {
        const string AnyGuid = "????????-????-????-????-????????????";
        var options = new EnumerationOptions { RecurseSubdirectories = depth > 0, MaxRecursionDepth = depth };
        foreach (string path in Directory.GetFiles(directory, $"*-{AnyGuid}.tmp", options)) File.Delete(path);
    }

    /// <summary>Lets all users read the new file.</summary>
    public void MakePublic() => SetMode(PlatformFiles.PrivateFile | UnixFileMode.GroupRead | UnixFileMode.OtherRead);

    public void SetMode(UnixFileMode mode) => PlatformFiles.SetMode(_temporary, mode);

    /// <summary>Renames the new file over the old one. The rename is not synced: a power failure may undo it.</summary>
    public void Replace()
    {
        File.Move(_temporary, _path, overwrite: true);
        _placed = true;
    }

    /// <summary>Deletes the temporary file if it was not renamed into place.</summary>
    public void Dispose()
    {
        if (!_placed) File.Delete(_temporary);
    }
}
