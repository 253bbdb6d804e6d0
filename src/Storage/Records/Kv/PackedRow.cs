using System.Buffers.Binary;

namespace Consul.Fast.Storage.Records;

/// <summary>A KV entry stored as bytes: a fixed header, the key and the value. This layout exists only in memory.</summary>
/// <param name="bytes">Begins with the row, and may continue with others.</param>
internal readonly ref struct PackedRow(ReadOnlySpan<byte> bytes)
{
    /// <summary>The limit for the key and the value together. A larger entry stays an object, whose value is never copied.</summary>
    public const int ContentMax = 4096;

    public const int KeyAt = ModifyIndexAt + sizeof(ulong);

    private const int KeyLengthAt = 0;
    private const int ValueLengthAt = KeyLengthAt + sizeof(ushort);
    private const int FlagsAt = ValueLengthAt + sizeof(ushort);
    private const int CreateIndexAt = FlagsAt + sizeof(ulong);
    private const int ModifyIndexAt = CreateIndexAt + sizeof(ulong);

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public int Length => KeyAt + KeyLength + ValueLength;

    public ReadOnlySpan<byte> Bytes => _bytes[..Length];

    public ReadOnlySpan<byte> Key => _bytes.Slice(KeyAt, KeyLength);

    public ReadOnlySpan<byte> Value => _bytes.Slice(KeyAt + KeyLength, ValueLength);

    public ulong Flags => BinaryPrimitives.ReadUInt64LittleEndian(_bytes[FlagsAt..]);

    public ulong CreateIndex => BinaryPrimitives.ReadUInt64LittleEndian(_bytes[CreateIndexAt..]);

    public ulong ModifyIndex => BinaryPrimitives.ReadUInt64LittleEndian(_bytes[ModifyIndexAt..]);

    private int KeyLength => BinaryPrimitives.ReadUInt16LittleEndian(_bytes[KeyLengthAt..]);

    private int ValueLength => BinaryPrimitives.ReadUInt16LittleEndian(_bytes[ValueLengthAt..]);

    /// <summary>Returns whether an entry can be packed: it is small, has never been locked, and has no TTL.</summary>
    public static bool CanHold(in DirEntryView entry) =>
        entry is { LockIndex: 0, Session.Length: 0, Expiry: null } && entry.Key.Length + entry.Value.Length <= ContentMax;

    public static int Measure(in DirEntryView entry) => KeyAt + entry.Key.Length + entry.Value.Length;

    /// <param name="entry">Must satisfy <see cref="CanHold"/>.</param>
    public static void Write(in DirEntryView entry, Span<byte> output)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(output[KeyLengthAt..], (ushort)entry.Key.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(output[ValueLengthAt..], (ushort)entry.Value.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(output[FlagsAt..], entry.Flags);
        BinaryPrimitives.WriteUInt64LittleEndian(output[CreateIndexAt..], entry.CreateIndex);
        BinaryPrimitives.WriteUInt64LittleEndian(output[ModifyIndexAt..], entry.ModifyIndex);
        entry.Key.CopyTo(output[KeyAt..]);
        entry.Value.CopyTo(output[(KeyAt + entry.Key.Length)..]);
    }
}
