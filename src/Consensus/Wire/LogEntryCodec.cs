using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Consensus.Wire;

/// <summary>Encodes and decodes log entries in AppendEntries requests.</summary>
internal static class LogEntryCodec
{
    public static void Write(MsgPackWriter writer, LogEntry entry)
    {
        WriteHead(writer, entry);
        writer.WriteRaw(entry.Data.Span);
        WriteTail(writer, entry);
    }

    /// <summary>Writes the part before the payload. The payload bytes must follow.</summary>
    public static void WriteHead(MsgPackWriter writer, LogEntry entry)
    {
        writer.WriteMapHeader(6);
        writer.WriteKey("AppendedAt"u8);
        writer.WriteTime(entry.AppendedAt);
        writer.WriteKey("Data"u8);
        // A nil payload and an empty payload are equivalent; peers write nil.
        if (entry.Data.IsEmpty) writer.WriteNil();
        else writer.WriteBytesHeader(entry.Data.Length);
    }

    /// <summary>Writes the part after the payload.</summary>
    public static void WriteTail(MsgPackWriter writer, LogEntry entry)
    {
        writer.WriteKey("Extensions"u8);
        if (entry.Extensions.IsEmpty) writer.WriteNil();
        else writer.WriteBytes(entry.Extensions.Span);
        writer.WriteKey("Index"u8);
        writer.WriteUInt64(entry.Index);
        writer.WriteKey("Term"u8);
        writer.WriteUInt64(entry.Term);
        writer.WriteKey("Type"u8);
        writer.WriteUInt64((byte)entry.Type);
    }

    /// <summary>Decodes an entry, copying its data. Errors are reported through the reader.</summary>
    public static LogEntry Read(ref MsgPackReader reader)
    {
        DateTime appendedAt = default;
        byte[]? data = null;
        byte[]? extensions = null;
        ulong index = 0;
        ulong term = 0;
        ulong type = 0;
        for (int fields = reader.ReadMapHeader(); fields > 0 && !reader.Failed; fields--)
        {
            ReadOnlySpan<byte> key = reader.ReadKey();
            if (key.SequenceEqual("AppendedAt"u8)) appendedAt = reader.ReadTime();
            else if (key.SequenceEqual("Data"u8)) data = reader.ReadBytes();
            else if (key.SequenceEqual("Extensions"u8)) extensions = reader.ReadBytes();
            else if (key.SequenceEqual("Index"u8)) index = reader.ReadUInt64();
            else if (key.SequenceEqual("Term"u8)) term = reader.ReadUInt64();
            else if (key.SequenceEqual("Type"u8)) type = reader.ReadUInt64();
            else reader.Skip();
        }

        if (type > byte.MaxValue) reader.Fail();
        return new LogEntry(index, term, (EntryType)type, data, extensions, appendedAt);
    }
}
