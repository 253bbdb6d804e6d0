using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Buffers;
using K4os.Compression.LZ4;

namespace Consul.Fast.Storage.Log;

/// <summary>The type of a log record. The values are stored on disk and must never change.</summary>
internal enum RecordKind : byte
{
    /// <summary>A Raft entry. It replaces earlier entries at or after its index.</summary>
    Entry = 1,

    /// <summary>Term and vote.</summary>
    HardState = 2,

    /// <summary>Removes the entries up to and including an index.</summary>
    Head = 3,

    /// <summary>Removes all preceding entries.</summary>
    Reset = 4,
}

/// <summary>
/// Encodes and decodes log records. Every record starts with a checksum of the rest (4 bytes), the length (4 bytes), the kind, the entry
/// type, flags and a padding byte. Numbers are little-endian.
/// </summary>
internal static class LogRecord
{
    public const int PrefixSize = 12;
    private const int EntryHeaderSize = PrefixSize + 32;
    private const int HardStateHeaderSize = PrefixSize + 16;
    private const byte CompressedFlag = 1;

    /// <summary>A flag of the hard state. A version that does not know it ignores it, and clears it with its next term or vote.</summary>
    private const byte UnprovenFlag = 1;

    /// <summary>Below this size compression costs more time than writing the bytes.</summary>
    private const int CompressFrom = 4096;

    /// <summary>Appends an entry and returns its length.</summary>
    public static int WriteEntry(IBufferWriter<byte> output, LogEntry entry)
    {
        var data = entry.Data.Span;
        var bound = data.Length < CompressFrom ? data.Length : LZ4Codec.MaximumOutputSize(data.Length);
        var span = output.GetSpan(EntryHeaderSize + bound + entry.Extensions.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(span[12..], entry.Index);
        BinaryPrimitives.WriteUInt64LittleEndian(span[20..], entry.Term);
        BinaryPrimitives.WriteInt64LittleEndian(span[28..], entry.AppendedAt.Ticks);
        BinaryPrimitives.WriteInt32LittleEndian(span[36..], data.Length);
        BinaryPrimitives.WriteInt32LittleEndian(span[40..], entry.Extensions.Length);
        var stored = WriteData(data, span[EntryHeaderSize..], out var flags);
        entry.Extensions.Span.CopyTo(span[(EntryHeaderSize + stored)..]);
        var length = EntryHeaderSize + stored + entry.Extensions.Length;
        Seal(span[..length], RecordKind.Entry, (byte)entry.Type, flags);
        output.Advance(length);
        return length;
    }

    public static void WriteHardState(IBufferWriter<byte> output, HardState state)
    {
        var length = HardStateHeaderSize + Encoding.UTF8.GetByteCount(state.VotedFor);
        var span = output.GetSpan(length)[..length];
        BinaryPrimitives.WriteUInt64LittleEndian(span[12..], state.Term);
        BinaryPrimitives.WriteUInt64LittleEndian(span[20..], state.VoteTerm);
        Encoding.UTF8.GetBytes(state.VotedFor, span[HardStateHeaderSize..]);
        Seal(span, RecordKind.HardState, 0, state.IsUnproven ? UnprovenFlag : (byte)0);
        output.Advance(length);
    }

    /// <param name="index">The last removed index.</param>
    public static void WriteHead(IBufferWriter<byte> output, ulong index)
    {
        const int Length = PrefixSize + sizeof(ulong);
        var span = output.GetSpan(Length)[..Length];
        BinaryPrimitives.WriteUInt64LittleEndian(span[PrefixSize..], index);
        Seal(span, RecordKind.Head, 0, 0);
        output.Advance(Length);
    }

    public static void WriteReset(IBufferWriter<byte> output)
    {
        var span = output.GetSpan(PrefixSize)[..PrefixSize];
        Seal(span, RecordKind.Reset, 0, 0);
        output.Advance(PrefixSize);
    }

    /// <summary>Reads the first record of <paramref name="stream"/>. Returns false if its length or checksum is invalid.</summary>
    public static bool TryTake(ReadOnlySpan<byte> stream, out RecordKind kind, out ReadOnlySpan<byte> record)
    {
        kind = default;
        record = default;
        if (stream.Length < PrefixSize) return false;
        var length = BinaryPrimitives.ReadInt32LittleEndian(stream[4..]);
        if (length < PrefixSize || length > stream.Length) return false;
        record = stream[..length];
        kind = (RecordKind)record[8];
        return BinaryPrimitives.ReadUInt32LittleEndian(record) == Crc32C.Compute(record[sizeof(uint)..]);
    }

    /// <summary>Returns the index of an entry or head record.</summary>
    public static ulong Index(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt64LittleEndian(record[PrefixSize..]);

    /// <summary>Decodes a verified hard state record.</summary>
    public static HardState ReadHardState(ReadOnlySpan<byte> record) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(record[12..]),
        BinaryPrimitives.ReadUInt64LittleEndian(record[20..]),
        Encoding.UTF8.GetString(record[HardStateHeaderSize..]),
        IsUnproven: (record[10] & UnprovenFlag) != 0);

    /// <summary>Decodes a verified entry record.</summary>
    /// <param name="headOnly">Omits the payload of a command.</param>
    public static LogEntry ReadEntry(ReadOnlySpan<byte> record, bool headOnly)
    {
        var ticks = BinaryPrimitives.ReadInt64LittleEndian(record[28..]);
        var type = (EntryType)record[9];
        var extensions = BinaryPrimitives.ReadInt32LittleEndian(record[40..]);
        return new LogEntry(
            Index(record),
            BinaryPrimitives.ReadUInt64LittleEndian(record[20..]),
            type,
            headOnly && type == EntryType.Command ? default(ReadOnlyMemory<byte>) : ReadData(record, record[EntryHeaderSize..^extensions]),
            extensions == 0 ? default(ReadOnlyMemory<byte>) : record[^extensions..].ToArray(),
            ticks == 0 ? default : new DateTime(ticks, DateTimeKind.Utc));
    }

    private static byte[] ReadData(ReadOnlySpan<byte> record, ReadOnlySpan<byte> stored)
    {
        var data = new byte[BinaryPrimitives.ReadInt32LittleEndian(record[36..])];
        if ((record[10] & CompressedFlag) == 0) stored.CopyTo(data);
        else if (LZ4Codec.Decode(stored, data) != data.Length) throw new InvalidDataException("entry does not decompress");
        return data;
    }

    private static int WriteData(ReadOnlySpan<byte> data, Span<byte> target, out byte flags)
    {
        flags = 0;
        if (data.Length >= CompressFrom)
        {
            // Decompression also costs time, so require a saving of at least a quarter.
            var size = LZ4Codec.Encode(data, target[..(data.Length - data.Length / 4)]);
            if (size > 0)
            {
                flags = CompressedFlag;
                return size;
            }
        }
        data.CopyTo(target);
        return data.Length;
    }

    private static void Seal(Span<byte> record, RecordKind kind, byte type, byte flags)
    {
        BinaryPrimitives.WriteInt32LittleEndian(record[4..], record.Length);
        record[8] = (byte)kind;
        record[9] = type;
        record[10] = flags;
        record[11] = 0;
        BinaryPrimitives.WriteUInt32LittleEndian(record, Crc32C.Compute(record[sizeof(uint)..]));
    }
}
