using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Records;

/// <summary>
/// A KV entry as reads return it: an immutable view of a <see cref="PackedRow"/> or of a <see cref="DirEntry"/>. Rows are compared by
/// content. The default value is not a row.
/// </summary>
/// <remarks>
/// A packed row keeps its whole leaf alive. Code that retains a single row calls <see cref="ToEntry"/> or <see cref="Detach()"/>, and code
/// that builds a list calls <see cref="Detach(List{KvRow})"/>.
/// </remarks>
public readonly struct KvRow : IEquatable<KvRow>
{
    private const int NotPacked = -1;

    /// <summary>The leaf, or the entry.</summary>
    private readonly object _source;
    private readonly int _offset;

    public KvRow(DirEntry entry) => (_source, _offset) = (entry, NotPacked);

    internal KvRow(byte[] leaf, int offset) => (_source, _offset) = (leaf, offset);

    public ReadOnlySpan<byte> Key => IsPacked ? Packed.Key : Entry.Key;

    public ReadOnlySpan<byte> Value => IsPacked ? Packed.Value : Entry.Value;

    public ulong Flags => IsPacked ? Packed.Flags : Entry.Flags;

    /// <inheritdoc cref="DirEntry.LockIndex"/>
    public ulong LockIndex => IsPacked ? 0 : Entry.LockIndex;

    /// <inheritdoc cref="DirEntry.Session"/>
    public string Session => IsPacked ? "" : Entry.Session;

    public ulong CreateIndex => IsPacked ? Packed.CreateIndex : Entry.CreateIndex;

    public ulong ModifyIndex => IsPacked ? Packed.ModifyIndex : Entry.ModifyIndex;

    /// <summary>The TTL, or null.</summary>
    public KvExpiry? Expiry => IsPacked ? null : Entry.Expiry;

    internal bool IsPacked => _offset != NotPacked;

    /// <summary>The key, for callers that cannot hold a span.</summary>
    internal ArraySegment<byte> KeySegment =>
        IsPacked ? new ArraySegment<byte>((byte[])_source, _offset + PackedRow.KeyAt, Key.Length) : Entry.Key;

    /// <summary>Requires <see cref="IsPacked"/>. Listings read it several times for each row, so it omits the check of the cast.</summary>
    private PackedRow Packed
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(Unsafe.As<byte[]>(_source).AsSpan(_offset));
    }

    private DirEntry Entry => (DirEntry)_source;

    public static implicit operator KvRow(DirEntry entry) => new(entry);

    public static bool operator ==(KvRow left, KvRow right) => left.Equals(right);

    public static bool operator !=(KvRow left, KvRow right) => !left.Equals(right);

    /// <summary>
    /// Copies the packed rows of a list into one new array, unless they fill at least half of their leaves. The list then keeps at most
    /// twice its own size alive.
    /// </summary>
    /// <param name="rows">In key order.</param>
    /// <returns>The same list.</returns>
    public static List<KvRow> Detach(List<KvRow> rows)
    {
        long used = 0, retained = 0;
        byte[]? leaf = null;
        foreach (KvRow row in rows)
        {
            if (!row.IsPacked) continue;
            used += row.Packed.Length;
            if (!ReferenceEquals(row._source, leaf)) retained += (leaf = (byte[])row._source).Length;
        }

        if (retained <= 2 * used || used > Array.MaxLength) return rows;
        byte[] copy = GC.AllocateUninitializedArray<byte>((int)used);
        int offset = 0;
        foreach (ref KvRow row in CollectionsMarshal.AsSpan(rows))
        {
            if (!row.IsPacked) continue;
            row.Packed.Bytes.CopyTo(copy.AsSpan(offset));
            row = new KvRow(copy, offset);
            offset += row.Packed.Length;
        }

        return rows;
    }

    /// <summary>Returns an equal row that keeps at most twice its own size alive.</summary>
    internal KvRow Detach() => IsPacked && ((byte[])_source).Length > 2 * Packed.Length ? new KvRow(Packed.Bytes.ToArray(), 0) : this;

    /// <summary>Returns the row as an object that references no leaf.</summary>
    public DirEntry ToEntry() => IsPacked ? DirEntryView.From(this).ToEntry() : Entry;

    /// <summary>Returns the key as an array that references no leaf, and must not be modified.</summary>
    public byte[] GetKeyArray() => IsPacked ? Key.ToArray() : Entry.Key;

    public bool Equals(KvRow other)
    {
        if (ReferenceEquals(_source, other._source) && _offset == other._offset) return true;
        return IsPacked && other.IsPacked ? Packed.Bytes.SequenceEqual(other.Packed.Bytes) : DirEntryView.From(this).IsSame(other);
    }

    public override bool Equals(object? obj) => obj is KvRow other && Equals(other);

    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.AddBytes(Key);
        hash.Add(ModifyIndex);
        return hash.ToHashCode();
    }
}

/// <summary>Encodes and decodes rows in the format of <see cref="DirEntryCodec"/>.</summary>
public static class KvRowCodec
{
    public static void Write(MsgPackWriter writer, KvRow row)
    {
        DirEntryView view = DirEntryView.From(row);
        DirEntryCodec.Write(writer, view, hasValue: !view.Value.IsEmpty);
    }

    public static KvRow Read(ref MsgPackReader reader) => DirEntryCodec.Read(ref reader);
}
