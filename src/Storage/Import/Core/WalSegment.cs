using System.Globalization;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Buffers;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Consul.Fast.Storage.Import.Core;

/// <summary>One file of Consul's write-ahead log. All members throw <see cref="InvalidDataException"/> for damage.</summary>
/// <param name="BaseIndex">The index of the file's first entry.</param>
/// <param name="MinIndex">Entries below this index were truncated, but remain in the file.</param>
/// <param name="MaxIndex">The same for entries above this index. Null for the last segment, which is not sealed.</param>
internal sealed record WalSegment(ulong Id, ulong BaseIndex, ulong MinIndex, ulong? MaxIndex)
{
    /// <summary>The size of a frame's header, and the alignment of frames.</summary>
    public const int FrameSize = 8;

    private const int HeaderSize = 32;
    private const ulong Magic = 0x58EB6B0D, Codec = 1;
    private const uint EntryFrame = 1, IndexFrame = 2, CommitFrame = 3;

    public string FileName => string.Create(CultureInfo.InvariantCulture, $"{BaseIndex:D20}-{Id:x16}.wal");

    /// <summary>Decodes the list of segments from the log's metadata.</summary>
    public static List<WalSegment> ParseList(ReadOnlyMemory<byte> json)
    {
        List<WalSegment> segments = [];
        try
        {
            using var document = JsonDocument.Parse(json);
            foreach (JsonElement segment in GetField(document.RootElement, "Segments").EnumerateArray())
            {
                ulong GetNumber(string name) => GetField(segment, name).GetUInt64();
                bool isSealed = GetField(segment, "SealTime").GetString()?.StartsWith("0001-", StringComparison.Ordinal) == false;
                segments.Add(new(GetNumber("ID"), GetNumber("BaseIndex"), GetNumber("MinIndex"), isSealed ? GetNumber("MaxIndex") : null));
            }
        }
        catch (Exception ex) when (ex is JsonException or InvalidOperationException or FormatException)
        {
            throw new InvalidDataException("its list of segments cannot be decoded", ex);
        }

        bool isValid = segments is [.., { MaxIndex: null }] && segments.SkipLast(1).All(static each => each.MaxIndex >= each.MinIndex)
            && segments[^1].MinIndex >= segments[^1].BaseIndex;
        return isValid ? segments : throw new InvalidDataException("its list of segments is inconsistent");
    }

    /// <summary>Lists the entries of all valid batches, without the truncated entries.</summary>
    /// <param name="content">The file. Trailing frames of zeros may be left out.</param>
    /// <param name="onTornWrite">Called if a crash has interrupted the last batch, which is dropped.</param>
    public IEnumerable<LogEntry> Read(ReadOnlyMemory<byte> content, Action onTornWrite)
    {
        bool hasHeader = HasHeader(content.Span);
        (int start, ulong next) = (0, BaseIndex);
        while (hasHeader && !(next > MaxIndex) && FindBatchEnd(content.Span, start, Math.Max(start, HeaderSize)) is int end)
        {
            for (int frame = Math.Max(start, HeaderSize); frame < end - FrameSize; frame = (int)SkipFrame(content.Span, frame))
            {
                if (ReadUInt32LittleEndian(content.Span[frame..]) != EntryFrame) continue;
                LogEntry entry = Decode(content.Span.Slice(frame + FrameSize, ReadInt32LittleEndian(content.Span[(frame + 4)..])), next++);
                if (entry.Index >= MinIndex && !(entry.Index > MaxIndex)) yield return entry;
            }

            start = end;
        }

        if (next > MaxIndex) yield break;
        if (MaxIndex is not null || HasLaterBatch(content.Span, start))
            throw new InvalidDataException($"the batch at byte {start}, which begins with entry {next}, fails its checksum");
        if (content.Span[start..].ContainsAnyExcept((byte)0)) onTornWrite();
    }

    /// <summary>Reads an unsigned LEB128 number. Returns false if it is truncated or too long.</summary>
    public static bool TryReadVarint(ref ReadOnlySpan<byte> input, out ulong value)
    {
        value = 0;
        for (int shift = 0; shift < 64 && !input.IsEmpty; shift += 7)
        {
            byte part = input[0];
            input = input[1..];
            value |= (ulong)(part & 0x7f) << shift;
            if (part < 0x80) return true;
        }

        return false;
    }

    private static JsonElement GetField(JsonElement record, string name) =>
        record.TryGetProperty(name, out JsonElement value) ? value : throw new JsonException($"the field {name} is missing");

    /// <summary>The header is written with the first batch, so it may still be zeros.</summary>
    private bool HasHeader(ReadOnlySpan<byte> content)
    {
        if (!content[..Math.Min(HeaderSize, content.Length)].ContainsAnyExcept((byte)0)) return false;
        bool isValid = content.Length >= HeaderSize && ReadUInt64LittleEndian(content) == Magic
            && ReadUInt64LittleEndian(content[8..]) == BaseIndex && ReadUInt64LittleEndian(content[16..]) == Id
            && ReadUInt64LittleEndian(content[24..]) == Codec;
        return isValid ? true : throw new InvalidDataException("its header is invalid, or names an unknown codec");
    }

    /// <summary>Returns the offset behind a batch, or null unless the batch is complete and has the right checksum.</summary>
    /// <param name="start">Where the checksummed bytes begin, which is before the first frame only in a file's first batch.</param>
    private static int? FindBatchEnd(ReadOnlySpan<byte> content, int start, long frame)
    {
        for (; frame + FrameSize <= content.Length; frame = SkipFrame(content, (int)frame))
        {
            uint kind = ReadUInt32LittleEndian(content[(int)frame..]);
            if (kind is EntryFrame or IndexFrame) continue;
            bool isValid = kind == CommitFrame && frame > start
                && ReadUInt32LittleEndian(content[((int)frame + 4)..]) == Crc32C.Compute(content[start..(int)frame]);
            return isValid ? (int)frame + FrameSize : null;
        }

        return null;
    }

    private static long SkipFrame(ReadOnlySpan<byte> content, int frame) =>
        frame + FrameSize + ((ReadUInt32LittleEndian(content[(frame + 4)..]) + (FrameSize - 1L)) & -FrameSize);

    /// <summary>
    /// A crash can tear only the last batch, so a valid batch behind an invalid one proves damage. The damage may be in a frame's length,
    /// so every aligned offset is tried.
    /// </summary>
    private static bool HasLaterBatch(ReadOnlySpan<byte> content, int invalid)
    {
        for (int start = invalid + FrameSize; start <= content.Length - FrameSize; start += FrameSize)
        {
            if (ReadUInt32LittleEndian(content[start..]) == EntryFrame && FindBatchEnd(content, start, start) is not null) return true;
        }

        return false;
    }

    private static LogEntry Decode(ReadOnlySpan<byte> encoded, ulong expected) =>
        TryReadVarint(ref encoded, out ulong index) && index == expected && TryReadVarint(ref encoded, out ulong term)
        && TryReadVarint(ref encoded, out ulong type) && type <= byte.MaxValue
        && ReadBytes(ref encoded) is { } data && ReadBytes(ref encoded) is { } extensions
            ? new LogEntry(index, term, (EntryType)type, data, extensions)
            : throw new InvalidDataException($"entry {expected} cannot be decoded");

    private static byte[]? ReadBytes(ref ReadOnlySpan<byte> input)
    {
        if (!TryReadVarint(ref input, out ulong length) || length > (ulong)input.Length) return null;
        byte[] bytes = input[..(int)length].ToArray();
        input = input[(int)length..];
        return bytes;
    }
}
