using System.Globalization;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>A response body, delimited by Content-Length, chunked encoding or the end of the connection.</summary>
/// <param name="length">Null if the body is chunked or ends with the connection.</param>
internal sealed class ResponseBody(ResponseInput input, long? length, bool isChunked) : SequentialStream
{
    /// <summary>The bytes remaining in the body, or in the current chunk.</summary>
    private long _left = length ?? (isChunked ? 0 : long.MaxValue);
    private bool _inChunks;
    private bool _ended;

    public override bool CanRead => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.Length == 0 || _ended) return 0;
        if (isChunked && _left == 0) await NextChunkAsync(cancellationToken).ConfigureAwait(false);
        if (_left == 0) return End();
        int read = await input.ReadAsync(buffer[..(int)Math.Min(buffer.Length, _left)], cancellationToken).ConfigureAwait(false);
        if (read == 0 && (isChunked || length is not null)) throw new EndOfStreamException();
        _left -= read;
        return read == 0 ? End() : read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    private int End()
    {
        _ended = true;
        return 0;
    }

    private async ValueTask NextChunkAsync(CancellationToken cancellation)
    {
        // Each chunk ends with a CRLF. Anything after the last chunk is ignored, because the connection is not reused.
        if (_inChunks && await input.ReadLineAsync(cancellation).ConfigureAwait(false) is not "")
        {
            throw new IOException("malformed chunked encoding");
        }

        _inChunks = true;
        string line = await input.ReadLineAsync(cancellation).ConfigureAwait(false) ?? throw new EndOfStreamException();
        int extension = line.IndexOf(';', StringComparison.Ordinal);
        ReadOnlySpan<char> size = (extension < 0 ? line : line[..extension]).AsSpan().Trim();
        if (!long.TryParse(size, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _left) || _left < 0)
        {
            _left = 0;
            throw new IOException("invalid byte in chunk length");
        }
    }
}
