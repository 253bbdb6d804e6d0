using System.Text;
using Consul.Fast.Net;

namespace Consul.Fast.Daemon.Files;

/// <summary>A small text file that is read at startup and then replaced in the background, in call order. Thread safe.</summary>
/// <param name="path">Null to persist nothing.</param>
/// <param name="onError">Reports a failed write, with the path.</param>
internal sealed class LineFile(string? path, Action<string, Exception> onError)
{
    private readonly Lock _gate = new();
    private readonly WorkQueue _writes = new("line-file");
    private Task _writing = Task.CompletedTask;

    /// <summary>Completes when all writes requested so far have ended.</summary>
    public Task Flushed => Volatile.Read(ref _writing);

    /// <summary>Returns no lines if the file does not exist.</summary>
    public string[] Read() => path is not null && File.Exists(path) ? File.ReadAllLines(path) : [];

    /// <summary>Replaces the content durably. Does not wait.</summary>
    public void Save(IEnumerable<string> lines)
    {
        if (path is null) return;
        byte[] content = Encoding.UTF8.GetBytes(string.Concat(lines.Select(static line => line + "\n")));
        lock (_gate) _writing = _writes.RunAsync(() => Write(path, content));
    }

    private void Write(string target, byte[] content)
    {
        try
        {
            AtomicFile.Write(target, content, durable: true);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            onError(target, ex);
        }
    }
}
