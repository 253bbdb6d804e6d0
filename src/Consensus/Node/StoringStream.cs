using Consul.Fast.Net;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Consensus.Node;

/// <summary>Reads a stream in blocks and copies everything it reads to a second stream.</summary>
/// <param name="cancellation">Cancels a read that is waiting for the source.</param>
internal sealed class StoringStream(Stream source, Stream copy, CancellationToken cancellation) : SequentialStream
{
    private readonly byte[] _block = new byte[64 * 1024];
    private int _start;
    private int _end;

    public override bool CanRead => true;

    /// <summary>Bytes stored so far.</summary>
    public long Stored { get; private set; }

    public override int Read(Span<byte> buffer)
    {
        if (_start == _end && !Fill()) return 0;
        int count = Math.Min(buffer.Length, _end - _start);
        _block.AsSpan(_start, count).CopyTo(buffer);
        _start += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <summary>Copies the data that the reader did not consume.</summary>
    public void StoreRest()
    {
        while (Fill())
        {
        }
    }

    private bool Fill()
    {
        _start = 0;
        _end = ReadSource();
        copy.Write(_block, 0, _end);
        Stored += _end;
        return _end > 0;
    }

    private int ReadSource()
    {
        try
        {
            // The state is read synchronously, but only an asynchronous read can be cancelled.
            return cancellation.CanBeCanceled ? DedicatedWork.Wait(source.ReadAsync(_block, cancellation)) : source.Read(_block);
        }
        catch (EndOfStreamException e)
        {
            throw new IOException("short read", e);
        }
    }
}
