namespace Consul.Fast.Storage.State;

/// <summary>The chunk header, a protobuf message in the extensions of a log entry that holds one chunk of a command.</summary>
/// <param name="Operation">A random number shared by all chunks of the command.</param>
/// <param name="Sequence">The zero-based position of this chunk.</param>
/// <param name="Count">The total number of chunks.</param>
/// <param name="Inner">The extensions of the reassembled command, which may itself be a chunk. Empty for none.</param>
internal readonly record struct ChunkInfo(ulong Operation, uint Sequence, uint Count, ReadOnlyMemory<byte> Inner)
{
    private const int FieldBits = 3;
    private const int VarintType = 0;
    private const int Fixed64Type = 1;
    private const int BytesType = 2;
    private const int GroupType = 3;
    private const int GroupEndType = 4;
    private const int Fixed32Type = 5;

    /// <summary>Parses the known fields and skips unknown fields of any wire type.</summary>
    public static bool TryParse(ReadOnlyMemory<byte> extensions, out ChunkInfo info)
    {
        info = default;
        ReadOnlySpan<byte> message = extensions.Span;
        while (!message.IsEmpty)
        {
            if (!TryReadVarint(ref message, out ulong tag) || tag >> FieldBits == 0) return false;
            if (!TryReadField(ref message, tag, out ulong value)) return false;
            switch (tag)
            {
                case (1 << 3) | VarintType:
                    info = info with { Operation = value };
                    break;
                case (2 << 3) | VarintType:
                    info = info with { Sequence = (uint)value };
                    break;
                case (3 << 3) | VarintType:
                    info = info with { Count = (uint)value };
                    break;
                case (4 << 3) | BytesType:
                    info = info with { Inner = extensions.Slice(extensions.Length - message.Length - (int)value, (int)value) };
                    break;
            }
        }

        return info.Count is > 0 and <= ChunkAssembler.MaxChunks && info.Sequence < info.Count;
    }

    /// <param name="value">The value of a varint, or the length of a length-delimited field.</param>
    private static bool TryReadField(ref ReadOnlySpan<byte> message, ulong tag, out ulong value)
    {
        value = 0;
        switch ((int)(tag & 7))
        {
            case VarintType:
                return TryReadVarint(ref message, out value);
            case Fixed64Type:
                return TrySkip(ref message, 8);
            case BytesType:
                return TryReadVarint(ref message, out value) && TrySkip(ref message, value);
            case GroupType:
                return TrySkipGroup(ref message);
            case Fixed32Type:
                return TrySkip(ref message, 4);
            default:
                return false;
        }
    }

    /// <summary>Skips a deprecated protobuf group, up to its matching end tag.</summary>
    private static bool TrySkipGroup(ref ReadOnlySpan<byte> message)
    {
        for (int depth = 1; depth > 0;)
        {
            if (!TryReadVarint(ref message, out ulong tag)) return false;
            int type = (int)(tag & 7);
            if (type == GroupType) depth++;
            else if (type == GroupEndType) depth--;
            else if (!TryReadField(ref message, tag, out _)) return false;
        }

        return true;
    }

    private static bool TrySkip(ref ReadOnlySpan<byte> message, ulong count)
    {
        if (count > (ulong)message.Length) return false;
        message = message[(int)count..];
        return true;
    }

    private static bool TryReadVarint(ref ReadOnlySpan<byte> message, out ulong value)
    {
        value = 0;
        for (int i = 0; i < message.Length && i < 10; i++)
        {
            value |= (ulong)(message[i] & 0x7f) << (7 * i);
            if (message[i] >= 0x80) continue;
            message = message[(i + 1)..];
            return true;
        }

        return false;
    }
}
