using System.Buffers;
using System.Runtime.InteropServices;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// The body of a reply that is written in parts, because there is no memory for all of it. Between the parts it holds only the result,
/// which shares its rows with the state store. An encoder cannot be suspended, so each part runs it again, and keeps only that part's
/// bytes. Not thread safe.
/// </summary>
public sealed class SplitReply
{
    private readonly Action<IBufferWriter<byte>> _encode;
    private readonly uint _checksum;
    private long _written;

    private SplitReply(Action<IBufferWriter<byte>> encode, (long Length, uint Checksum)? measured)
    {
        _encode = encode;
        (Length, _checksum) = measured ?? Encode(output: null, count: 0);
    }

    public long Length { get; }

    public long Remaining => Length - _written;

    /// <summary>Measures the encoding of an immutable value.</summary>
    public static SplitReply Measure(Action<IBufferWriter<byte>> encode) => new(encode, measured: null);

    /// <summary>Writes the next bytes.</summary>
    /// <exception cref="InvalidOperationException">The encoding has changed, so the output must not be sent.</exception>
    public void WritePart(IBufferWriter<byte> output, long most)
    {
        long count = Math.Min(most, Remaining);
        if (Encode(output, count) != (Length, _checksum)) throw new InvalidOperationException("A reply changed while it was being sent.");
        _written += count;
    }

    /// <summary>Writes the remaining bytes to an array of exactly their size, and allocates no other.</summary>
    public byte[] ToArray()
    {
        var output = new ArrayBufferWriter<byte>(checked((int)Remaining));
        WritePart(output, Remaining);
        return MemoryMarshal.TryGetArray(output.WrittenMemory, out ArraySegment<byte> whole) ? whole.Array! : output.WrittenSpan.ToArray();
    }

    internal static SplitReply Create<T>(RpcEncoder<T> encode, T value, (long Length, uint Checksum)? measured = null) =>
        new(output => encode(new MsgPackWriter(output), value), measured);

    private (long Length, uint Checksum) Encode(IBufferWriter<byte>? output, long count)
    {
        var writer = new RangeWriter(output, _written, _written + count);
        try
        {
            _encode(writer);
            return writer.Complete();
        }
        finally
        {
            writer.Reset();
        }
    }

    /// <summary>Passes on one range of the bytes written.</summary>
    private sealed class RangeWriter(IBufferWriter<byte>? output, long start, long end) : MeasuringWriter
    {
        protected override void OnPiece(ReadOnlySpan<byte> piece)
        {
            piece = piece[(int)Math.Clamp(start - Passed, 0, piece.Length)..(int)Math.Clamp(end - Passed, 0, piece.Length)];
            if (!piece.IsEmpty) output!.Write(piece);
        }
    }
}
