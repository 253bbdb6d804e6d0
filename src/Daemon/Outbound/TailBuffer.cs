using System.Buffers;
using System.Text;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>
/// A ring buffer that retains the last bytes of an arbitrarily long output. It has a single writer; readers and the writer share a lock.
/// </summary>
internal sealed class TailBuffer(int capacity)
{
    private const int ReadBytes = 4096;
    private const int PauseBytes = 256 * 1024;

    private readonly Lock _gate = new();
    private byte[] _bytes = new byte[Math.Min(capacity, 1024)];
    private int _next;
    private long _total;

    /// <summary>The total number of bytes written.</summary>
    public long Total
    {
        get
        {
            lock (_gate) return _total;
        }
    }

    public void Write(ReadOnlySpan<byte> data)
    {
        lock (_gate)
        {
            _total += data.Length;
            if (data.Length > capacity) data = data[^capacity..];
            // The buffer grows to its full capacity before it wraps around.
            int needed = Math.Min(capacity, _next + data.Length);
            if (needed > _bytes.Length) Array.Resize(ref _bytes, (int)Math.Min(capacity, Math.Max(needed, _bytes.Length * 2L)));
            int untilEnd = Math.Min(data.Length, capacity - _next);
            data[..untilEnd].CopyTo(_bytes.AsSpan(_next));
            data[untilEnd..].CopyTo(_bytes);
            _next = (_next + data.Length) % capacity;
        }
    }

    /// <summary>Reads a stream to its end, yielding periodically so that it does not monopolize a thread.</summary>
    public async Task FillAsync(Stream source, CancellationToken cancellation)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ReadBytes);
        try
        {
            long pause = Total + PauseBytes;
            int read;
            while ((read = await source.ReadAsync(buffer.AsMemory(0, ReadBytes), cancellation).ConfigureAwait(false)) > 0)
            {
                Write(buffer.AsSpan(0, read));
                if (Total < pause) continue;
                // Yield explicitly: with a fast server or highly compressed data, every read completes synchronously.
                pause = Total + PauseBytes;
                await Task.Yield();
                cancellation.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Returns the retained bytes as a string, starting at the first complete character.</summary>
    public override string ToString()
    {
        lock (_gate)
        {
            if (_total <= capacity) return Encoding.UTF8.GetString(_bytes.AsSpan(0, (int)_total));
            var ordered = new byte[capacity];
            _bytes.AsSpan(_next).CopyTo(ordered);
            _bytes.AsSpan(0, _next).CopyTo(ordered.AsSpan(capacity - _next));
            return Encoding.UTF8.GetString(ordered.AsSpan(RestOfCharacter(ordered)));
        }
    }

    /// <summary>Returns the retained bytes as a string, prefixed with a notice if the output was truncated.</summary>
    public string ToCapturedText()
    {
        lock (_gate) return _total > capacity ? $"Captured {capacity} of {_total} bytes\n...\n{this}" : ToString();
    }

    /// <summary>
    /// Counts the leading UTF-8 continuation bytes (10xxxxxx) left over from a truncated character. There are at most three.
    /// </summary>
    private static int RestOfCharacter(ReadOnlySpan<byte> text)
    {
        int rest = 0;
        while (rest < text.Length && (text[rest] & 0xc0) == 0x80) rest++;
        // A longer run is not valid UTF-8.
        return rest <= 3 ? rest : 0;
    }
}
