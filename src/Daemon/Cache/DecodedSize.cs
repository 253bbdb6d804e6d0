using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Cache;

/// <summary>
/// Estimates a value's memory from the objects in its msgpack encoding. The encoded size alone says little: field names need no memory,
/// while a tag of three bytes needs 40.
/// </summary>
internal static class DecodedSize
{
    /// <summary>A field or an array element.</summary>
    private const int SlotBytes = 8;

    /// <summary>The header of an object, with the length of a string or an array, and the average padding.</summary>
    private const int HeaderBytes = 26;

    public static long Estimate<T>(RpcEncoder<T> write, T value)
    {
        var encoded = new PooledBuffer();
        write(new MsgPackWriter(encoded), value);
        var reader = new MsgPackReader(encoded.WrittenSpan);
        long bytes = ReadValue(ref reader);
        encoded.Clear();
        return bytes;
    }

    private static long ReadValue(ref MsgPackReader reader)
    {
        switch (reader.Peek())
        {
            case MsgPackKind.Raw or MsgPackKind.Bin:
                int length = reader.ReadBytesInPlace(out _).Length;
                return length == 0 ? SlotBytes : SlotBytes + HeaderBytes + (sizeof(char) * (long)length);
            case MsgPackKind.Array:
                long bytes = SlotBytes + HeaderBytes;
                for (int left = reader.ReadArrayHeader(); left > 0; left--) bytes += ReadValue(ref reader);
                return bytes;
            case MsgPackKind.Map:
                return ReadMap(ref reader);
            default:
                reader.Skip();
                return SlotBytes;
        }
    }

    /// <summary>The keys of a record are field names. A map of only strings, such as metadata, also stores its keys in an array.</summary>
    private static long ReadMap(ref MsgPackReader reader)
    {
        long keys = HeaderBytes, values = SlotBytes + HeaderBytes;
        bool hasOnlyStrings = true;
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            keys += ReadValue(ref reader);
            hasOnlyStrings &= reader.Peek() == MsgPackKind.Raw;
            values += ReadValue(ref reader);
        }

        return hasOnlyStrings ? keys + values : values;
    }
}
