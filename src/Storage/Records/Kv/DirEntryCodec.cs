using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Records;

/// <summary>Encodes and decodes KV entries in commands, RPCs and snapshots. Tombstones use the same format.</summary>
public static class DirEntryCodec
{
    public static void Write(MsgPackWriter writer, DirEntry? entry)
    {
        if (entry is null) writer.WriteNil();
        else Write(writer, DirEntryView.From(entry), hasValue: entry.Value is not null);
    }

    /// <param name="hasValue">False to encode the value as nil.</param>
    internal static void Write(MsgPackWriter writer, scoped in DirEntryView entry, bool hasValue)
    {
        KvExpiry? expiry = entry.Expiry;
        if (expiry is not null && LevelBuffer.Omits(writer, KvExpiry.Feature, describes: false)) expiry = null;
        writer.WriteMapHeader(expiry is null ? 7 : 9);
        writer.WriteKey("CreateIndex"u8);
        writer.WriteUInt64(entry.CreateIndex);
        writer.WriteKey("Flags"u8);
        writer.WriteUInt64(entry.Flags);
        writer.WriteKey("Key"u8);
        writer.WriteBytes(entry.Key);
        writer.WriteKey("LockIndex"u8);
        writer.WriteUInt64(entry.LockIndex);
        writer.WriteKey("ModifyIndex"u8);
        writer.WriteUInt64(entry.ModifyIndex);
        writer.WriteKey("Session"u8);
        writer.WriteString(entry.Session);
        writer.WriteKey("Value"u8);
        if (hasValue) writer.WriteBytes(entry.Value);
        else writer.WriteNil();
        if (expiry is null) return;
        writer.WriteKey("TTL"u8);
        writer.WriteInt64(expiry.TtlNs);
        writer.WriteKey("ExpiresAt"u8);
        writer.WriteInt64(expiry.UnixMilliseconds);
    }

    public static DirEntry Read(ref MsgPackReader reader) => ReadView(ref reader).ToEntry();

    /// <summary>Reads in place: key and value point into the input.</summary>
    internal static DirEntryView ReadView(scoped ref MsgPackReader reader)
    {
        var view = default(DirEntryView);
        view.Session = "";
        long ttlNs = 0, expiresAt = 0;
        int count = reader.ReadMapHeader();
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            ReadOnlySpan<byte> key = reader.ReadKey();
            if (key.SequenceEqual("CreateIndex"u8)) view.CreateIndex = reader.ReadUInt64();
            else if (key.SequenceEqual("Flags"u8)) view.Flags = reader.ReadUInt64();
            else if (key.SequenceEqual("Key"u8)) view.Key = reader.ReadKey();
            else if (key.SequenceEqual("LockIndex"u8)) view.LockIndex = reader.ReadUInt64();
            else if (key.SequenceEqual("ModifyIndex"u8)) view.ModifyIndex = reader.ReadUInt64();
            else if (key.SequenceEqual("Session"u8)) view.Session = reader.ReadString();
            else if (key.SequenceEqual("Value"u8)) view.Value = reader.ReadBytesInPlace(out _);
            else if (key.SequenceEqual("TTL"u8)) ttlNs = reader.ReadInt64();
            else if (key.SequenceEqual("ExpiresAt"u8)) expiresAt = reader.ReadInt64();
            else reader.Skip();
        }

        if (ttlNs != 0) view.Expiry = new KvExpiry(ttlNs, expiresAt);
        return view;
    }
}

/// <summary>A KV entry whose key and value point into a borrowed buffer.</summary>
internal ref struct DirEntryView
{
    public ReadOnlySpan<byte> Key;
    public ReadOnlySpan<byte> Value;
    public string Session;
    public ulong Flags;
    public ulong LockIndex;
    public ulong CreateIndex;
    public ulong ModifyIndex;
    public KvExpiry? Expiry;

    /// <summary>Returns a copy that does not reference the buffer.</summary>
    public readonly DirEntry ToEntry() => new DirEntry
    {
        Key = Key.ToArray(),
        Value = Value.IsEmpty ? null : Value.ToArray(),
        Flags = Flags,
        LockIndex = LockIndex,
        Session = Session,
        CreateIndex = CreateIndex,
        ModifyIndex = ModifyIndex,
    }.With(Expiry);

    /// <summary>Returns whether all fields equal those of the given entry.</summary>
    public readonly bool IsSame(KvRow entry) =>
        ModifyIndex == entry.ModifyIndex && CreateIndex == entry.CreateIndex && Flags == entry.Flags && LockIndex == entry.LockIndex
        && Session == entry.Session && Key.SequenceEqual(entry.Key) && Value.SequenceEqual(entry.Value) && Expiry == entry.Expiry;

    public static DirEntryView From(KvRow entry) => new()
    {
        Key = entry.Key,
        Value = entry.Value,
        Session = entry.Session,
        Flags = entry.Flags,
        LockIndex = entry.LockIndex,
        CreateIndex = entry.CreateIndex,
        ModifyIndex = entry.ModifyIndex,
        Expiry = entry.Expiry,
    };
}
