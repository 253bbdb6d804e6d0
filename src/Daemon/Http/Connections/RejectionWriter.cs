using System.Buffers;
using System.IO.Pipelines;
using System.Text;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Rewrites Kestrel's responses to malformed HTTP/1 requests, which never reach the application and get only a bare status. Clients that
/// speak TLS to the HTTP port, or send oversized headers, get the same error text as from Go's server.
/// </summary>
internal sealed class RejectionWriter(PipeWriter output) : PipeWriter
{
    private const int LineStart = 9;

    private Memory<byte> _handed;

    /// <summary>Whether the rest of Kestrel's response is dropped. The connection closes after it.</summary>
    private bool _isReplaced;

    /// <summary>Set while the application is responding; its output is passed through unchanged.</summary>
    public bool IsResponding { get; set; }

    public override bool CanGetUnflushedBytes => output.CanGetUnflushedBytes;

    public override long UnflushedBytes => output.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0) =>
        IsResponding ? output.GetMemory(sizeHint) : _handed = output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => IsResponding ? output.GetSpan(sizeHint) : GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        if (_isReplaced) return;
        if (!IsResponding && bytes <= _handed.Length && GetStatus(_handed.Span[..bytes]) is { } status)
        {
            (_handed, _isReplaced) = (default, true);
            output.Write(Encoding.ASCII.GetBytes(
                $"HTTP/1.1 {status}\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n{status}"));
            return;
        }

        output.Advance(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        output.FlushAsync(cancellationToken);

    public override void CancelPendingFlush() => output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => output.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => output.CompleteAsync(exception);

    /// <summary>
    /// Returns the status code and reason phrase if this is the start of a bodyless 4xx response from Kestrel; otherwise null.
    /// </summary>
    private static string? GetStatus(ReadOnlySpan<byte> head)
    {
        if (!head.StartsWith("HTTP/1.1 4"u8)) return null;
        int lineEnd = head.IndexOf("\r\nContent-Length: 0\r\nConnection: close"u8);
        return lineEnd > 0 && lineEnd == head.IndexOf("\r\n"u8) ? Encoding.ASCII.GetString(head[LineStart..lineEnd]) : null;
    }
}
