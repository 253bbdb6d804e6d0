using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>
/// State files, each with a copy in another directory that takes its place when it is damaged. A file that is not there was
/// removed, and its copy goes too. Callers take turns.
/// </summary>
/// <param name="name">The directory of the files below the data directory.</param>
internal sealed class CopiedFiles(string dataDirectory, string name, ILogger logger)
{
    private readonly StateFiles _files = new(Path.Combine(dataDirectory, name), durable: true, logger);
    private readonly StateFiles _copies = new(Path.Combine(dataDirectory, "copies", name), durable: false, logger);

    /// <summary>Parses a file's content; null with the error when it is malformed.</summary>
    public delegate T? Reader<T>(ReadOnlyMemory<byte> content, out string error)
        where T : class;

    /// <summary>Writes the new content of an id's file and of its copy; nothing when the file holds the same already.</summary>
    /// <param name="prepared">Takes what does not count before it is placed.</param>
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

    /// <summary>Removes a file that does not have the name of its id.</summary>
    public void DeleteAt(string path)
    {
        File.Delete(path);
        File.Delete(_copies.Beside(path));
    }

    public void UseCurrentName(string path, string id) => _files.UseCurrentName(path, id);

    /// <summary>Reads all files. One that makes no sense is reported, and mended from its copy when that does.</summary>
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
                yield return new LoadedFile<T>(path, value, "", IsMended: false);
            }
            else if (copy is not null && read(copy, out _) is { } kept)
            {
                _files.WriteAt(path, copy);
                yield return new LoadedFile<T>(path, kept, error, IsMended: true);
            }
            else
            {
                yield return new LoadedFile<T>(path, null, error, IsMended: false);
            }
        }

        foreach ((string path, _) in _copies.All())
        {
            if (!File.Exists(_files.Beside(path))) File.Delete(path);
        }
    }

    /// <summary>Files of older versions have no copy. That none can be made is no reason not to start.</summary>
    private void Copy(string path, byte[] content)
    {
        try
        {
            _copies.WriteAt(path, content);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            logger.CopyNotKept(path, GoErrors.Reason(fault, path));
        }
    }
}

/// <param name="Value">Null when neither the file nor a copy makes sense.</param>
/// <param name="Error">What is wrong with the file; empty for nothing.</param>
/// <param name="IsMended">The value comes from the copy.</param>
internal readonly record struct LoadedFile<T>(string Path, T? Value, string Error, bool IsMended)
    where T : class;
