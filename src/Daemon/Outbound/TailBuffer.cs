using System.Buffers;
using System.Text;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>Keeps the last bytes of an output of any length. One writer; readers take the same lock.</summary>
internal sealed class TailBuffer(int capacity)
{
    private const int ReadBytes = 4096;
    private const int PauseBytes = 256 * 1024;

    private readonly Lock _gate = new();
    private byte[] _bytes = new byte[Math.Min(capacity, 1024)];
    private int _next;
    private long _total;

    /// <summary>All bytes ever written.</summary>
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
            // Until the buffer has its full size nothing was overwritten.
            int needed = Math.Min(capacity, _next + data.Length);
            if (needed > _bytes.Length) Array.Resize(ref _bytes, (int)Math.Min(capacity, Math.Max(needed, _bytes.Length * 2L)));
            int untilEnd = Math.Min(data.Length, capacity - _next);
            data[..untilEnd].CopyTo(_bytes.AsSpan(_next));
            data[untilEnd..].CopyTo(_bytes);
            _next = (_next + data.Length) % capacity;
        }
    }

    /// <summary>Reads a stream to its end, however long that takes, without keeping a thread from others.</summary>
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
                // A server that sends faster than this reads, or compresses well, never makes the read wait.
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

    /// <summary>The kept bytes as text, from the first whole character on.</summary>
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

    /// <summary>The kept bytes as text, saying so when something was cut.</summary>
    public string ToCapturedText()
    {
        lock (_gate) return _total > capacity ? $"Captured {capacity} of {_total} bytes\n...\n{this}" : ToString();
    }

    /// <summary>Bytes at the front that belong to a character cut in two: at most three, all of the form 10xxxxxx.</summary>
    private static int RestOfCharacter(ReadOnlySpan<byte> text)
    {
        int rest = 0;
        while (rest < text.Length && (text[rest] & 0xc0) == 0x80) rest++;
        // More of them in a row are no UTF-8 at all.
        return rest <= 3 ? rest : 0;
    }
}
