using System.Buffers;
using System.Text;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>A buffered reader for a server's response that reads lines or raw bytes.</summary>
internal sealed class ResponseInput(Stream source) : IDisposable
{
    private const int BufferBytes = 4096;

    /// <summary>Longer lines are consumed in full, but truncated.</summary>
    private const int LineRetainedMax = 64 * 1024;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
    private int _start;
    private int _end;

    /// <summary>The total number of bytes consumed so far.</summary>
    public long Consumed { get; private set; }

    public void Dispose()
    {
        byte[] buffer = Interlocked.Exchange(ref _buffer, []);
        if (buffer.Length > 0) ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>Reads bytes. Returns zero at the end of the input.</summary>
    public async ValueTask<int> ReadAsync(Memory<byte> target, CancellationToken cancellation)
    {
        if (target.Length == 0 || (_start == _end && !await FillAsync(cancellation).ConfigureAwait(false))) return 0;
        int count = Math.Min(target.Length, _end - _start);
        _buffer.AsSpan(_start, count).CopyTo(target.Span);
        Consume(count);
        return count;
    }

    /// <summary>Reads the next line, without its terminator. Returns null at the end of the input.</summary>
    public async ValueTask<string?> ReadLineAsync(CancellationToken cancellation)
    {
        ArrayBufferWriter<byte>? longLine = null;
        while (_start < _end || await FillAsync(cancellation).ConfigureAwait(false))
        {
            int length = _buffer.AsSpan(_start, _end - _start).IndexOf((byte)'\n');
            ReadOnlyMemory<byte> part = _buffer.AsMemory(_start, length < 0 ? _end - _start : length);
            if (length >= 0 && longLine is null)
            {
                string line = Text(part.Span);
                Consume(length + 1);
                return line;
            }

            longLine ??= new ArrayBufferWriter<byte>();
            if (longLine.WrittenCount < LineRetainedMax) longLine.Write(part.Span);
            Consume(length < 0 ? part.Length : length + 1);
            if (length >= 0) return Text(longLine.WrittenSpan);
        }

        return null;
    }

    private static string Text(ReadOnlySpan<byte> line) => Encoding.UTF8.GetString(line.EndsWith("\r"u8) ? line[..^1] : line);

    private void Consume(int count)
    {
        _start += count;
        Consumed += count;
    }

    private async ValueTask<bool> FillAsync(CancellationToken cancellation)
    {
        _start = 0;
        _end = 0;
        _end = await source.ReadAsync(_buffer, cancellation).ConfigureAwait(false);
        return _end > 0;
    }
}
