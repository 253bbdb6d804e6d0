using System.Text;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// Go reads an HTTP/1.0 PUT or POST without a length as having no body, but Kestrel rejects it. By default, nginx forwards requests in
/// this form, including TTL heartbeats and lock acquisitions.
/// </summary>
internal static class Http10Request
{
    /// <summary>Copies a connection's unread bytes, with <c>Content-Length: 0</c> added if the first request needs it.</summary>
    public static byte[] WithLength(ReadOnlySpan<byte> unread)
    {
        int headEnd = unread.IndexOf("\r\n\r\n"u8);
        if (headEnd < 0 || !(unread.StartsWith("PUT "u8) || unread.StartsWith("POST "u8))) return unread.ToArray();
        int lineEnd = unread.IndexOf("\r\n"u8);
        if (!unread[..lineEnd].EndsWith(" HTTP/1.0"u8)) return unread.ToArray();
        string headers = Encoding.Latin1.GetString(unread[lineEnd..headEnd]);
        bool isFramed = headers.Contains("\nContent-Length", StringComparison.OrdinalIgnoreCase)
            || headers.Contains("\nTransfer-Encoding", StringComparison.OrdinalIgnoreCase);
        return isFramed ? unread.ToArray() : [.. unread[..lineEnd], .. "\r\nContent-Length: 0"u8, .. unread[lineEnd..]];
    }
}
