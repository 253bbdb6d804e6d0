using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>
/// State files, each with a backup copy in another directory that replaces the file if it is corrupt. A missing file is treated as deleted,
/// and its copy is deleted too. Callers must serialize access.
/// </summary>
/// <param name="name">The files' directory, relative to the data directory.</param>
internal sealed class BackedUpFiles(string dataDirectory, string name, ILogger logger)
{
    private readonly StateFiles _files = new(Path.Combine(dataDirectory, name), durable: true, logger);
    private readonly StateFiles _copies = new(Path.Combine(dataDirectory, "copies", name), durable: false, logger);

    /// <summary>Parses a file's content. Returns null and an error if it is malformed.</summary>
    public delegate T? Reader<T>(ReadOnlyMemory<byte> content, out string error)
        where T : class;

    /// <summary>Stages the new content of an ID's file and of its copy. Does nothing if the content is unchanged.</summary>
    /// <param name="prepared">Receives the staged files, which take effect only when they are placed.</param>
    public void Prepare(string id, ReadOnlySpan<byte> content, List<AtomicFile> prepared)
    {
        if (_files.Prepare(id, content) is not { } file) return;
        prepared.Add(file);
        prepared.Add(_copies.Prepare(id, content)!);
    }

    public void Delete(string id)
    {
        _files.Delete(id);
        _copies.Delete(id);
    }

    /// <summary>Deletes a file and its copy by path rather than by ID.</summary>
    public void DeleteAt(string path)
    {
        File.Delete(path);
        File.Delete(_copies.Beside(path));
    }

    public void UseCurrentName(string path, string id) => _files.UseCurrentName(path, id);

    /// <summary>Loads all files. An invalid file is reported, and repaired from its copy if the copy is valid.</summary>
    public IEnumerable<LoadedFile<T>> Load<T>(Reader<T> read)
        where T : class
    {
        foreach ((string path, byte[] content) in _files.All())
        {
            string copyPath = _copies.Beside(path);
            byte[]? copy = StateFiles.TryRead(copyPath);
            if (read(content, out string error) is { } value)
            {
                if (copy is null || !copy.AsSpan().SequenceEqual(content)) Copy(copyPath, content);
                yield return new LoadedFile<T>(path, value, "", IsRepaired: false);
            }
            else if (copy is not null && read(copy, out _) is { } persisted)
            {
                _files.WriteAt(path, copy);
                yield return new LoadedFile<T>(path, persisted, error, IsRepaired: true);
            }
            else
            {
                yield return new LoadedFile<T>(path, null, error, IsRepaired: false);
            }
        }

        foreach ((string path, _) in _copies.All())
        {
            if (!File.Exists(_files.Beside(path))) File.Delete(path);
        }
    }

    /// <summary>Writes a missing or outdated copy; files from older versions have none. A failure does not prevent startup.</summary>
    private void Copy(string path, byte[] content)
    {
        try
        {
            _copies.WriteAt(path, content);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            logger.BackupNotPersisted(path, GoErrors.Reason(ex, path));
        }
    }
}

/// <param name="Value">Null if neither the file nor its copy is valid.</param>
/// <param name="Error">The error in the file; empty if it is valid.</param>
/// <param name="IsRepaired">True if the value was recovered from the copy.</param>
internal readonly record struct LoadedFile<T>(string Path, T? Value, string Error, bool IsRepaired)
    where T : class;
