using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Reply encodings for config entries. Each reply is a byte string in which the kind precedes the entries, so that the decoder knows which
/// type to read.
/// </summary>
internal static class ConfigEntryForms
{
    private static readonly ReplyForm<bool> s_metadata = ReplyForm.Metadata;

    /// <summary>A single entry. An empty kind means that there is no entry.</summary>
    public static readonly ReplyForm<IConfigEntry?> One = Wrapped<IConfigEntry?>(
        static (writer, reply) =>
        {
            writer.WriteString(reply.Value?.EntryKind ?? "");
            if (reply.Value is { } entry) ConfigEntryCodec.Write(writer, entry);
            WriteMetadata(writer, reply.Meta);
        },
        static (ref reader) =>
        {
            string kind = reader.ReadString();
            IConfigEntry? entry = kind.Length == 0 ? null : ConfigEntryCodec.Read(ref reader, kind);
            return RpcResult<IConfigEntry?>.Ok(entry, s_metadata.Read(ref reader).Meta);
        });

    /// <summary>A list of entries of mixed kinds.</summary>
    public static readonly ReplyForm<ReplicatedEntries> OfAllKinds = Wrapped<ReplicatedEntries>(
        static (writer, reply) =>
        {
            writer.WriteInt64(reply.Value.Entries.Count);
            foreach (IConfigEntry entry in reply.Value.Entries)
            {
                writer.WriteString(entry.EntryKind);
                ConfigEntryCodec.Write(writer, entry);
            }

            WriteMetadata(writer, reply.Meta);
        },
        ReadReplicated);

    /// <summary>A list of entries of one kind. The kind is encoded even if the list is empty.</summary>
    public static readonly ReplyForm<ConfigEntryList> OfOneKind = Wrapped<ConfigEntryList>(WriteList, ReadList);

    /// <summary>Wraps a reply in a byte string.</summary>
    public static ReplyForm<T> Wrapped<T>(RpcEncoder<RpcResult<T>> write, RpcDecoder<RpcResult<T>> read) => new(
        (writer, reply) => LevelBuffer.WriteWrapped(writer, inner => write(inner, reply)),
        (ref reader) =>
        {
            var inner = new MsgPackReader(reader.ReadBytesInPlace(out _));
            RpcResult<T> reply = read(ref inner);
            if (inner.Failed) reader.Fail();
            return reply;
        });

    private static void WriteMetadata(MsgPackWriter writer, in QueryMeta meta) => s_metadata.Write(writer, RpcResult<bool>.Ok(true, meta));

    private static RpcResult<ReplicatedEntries> ReadReplicated(ref MsgPackReader reader)
    {
        List<IConfigEntry> entries = [], omitted = [];
        var warnings = new HashSet<string>(StringComparer.Ordinal);
        for (long left = reader.ReadInt64(); left > 0; left--)
        {
            string kind = reader.ReadString();
            MsgPackReader start = reader;
            if (ConfigEntryCodec.Read(ref reader, kind) is not { } entry || reader.Failed) break;
            if (UnknownEntryFields.Restrict(start.ReadEncoded(), entry, warnings) is { } retained) entries.Add(retained);
            else omitted.Add(entry);
        }

        var list = new ReplicatedEntries(entries) { Omitted = omitted, Warnings = warnings };
        return RpcResult<ReplicatedEntries>.Ok(list, s_metadata.Read(ref reader).Meta);
    }

    private static void WriteList(MsgPackWriter writer, RpcResult<ConfigEntryList> reply)
    {
        ConfigEntryList list = reply.Value;
        int beforeEntries = QueryMetaFields.CountBefore("Entries"u8), beforeKind = QueryMetaFields.CountBefore("Kind"u8);
        writer.WriteInt64(list.Entries.Count);
        writer.WriteString(list.Kind);
        writer.WriteMapHeader(2 + QueryMetaFields.Count + QueryMetaFields.Extra(reply.Meta));
        QueryMetaFields.Write(writer, reply.Meta, 0, beforeEntries);
        writer.WriteKey("Entries"u8);
        writer.WriteArrayHeader(list.Entries.Count);
        foreach (IConfigEntry entry in list.Entries) ConfigEntryCodec.Write(writer, entry);
        QueryMetaFields.Write(writer, reply.Meta, beforeEntries, beforeKind);
        writer.WriteKey("Kind"u8);
        writer.WriteString(list.Kind);
        QueryMetaFields.Write(writer, reply.Meta, beforeKind, QueryMetaFields.Count);
    }

    private static RpcResult<ConfigEntryList> ReadList(ref MsgPackReader reader)
    {
        reader.ReadInt64();
        string kind = reader.ReadString();
        var entries = new List<IConfigEntry>();
        var meta = default(QueryMetaReader);
        int fields = reader.ReadMapHeader();
        for (int i = 0; i < fields && !reader.Failed; i++)
        {
            ReadOnlySpan<byte> key = reader.ReadKey();
            if (key.SequenceEqual("Entries"u8))
            {
                int count = reader.ReadArrayHeader();
                while (entries.Count < count && !reader.Failed)
                {
                    if (ConfigEntryCodec.Read(ref reader, kind) is { } entry) entries.Add(entry);
                }
            }
            else if (!meta.TryRead(ref reader, key)) reader.Skip();
        }

        return RpcResult<ConfigEntryList>.Ok(new ConfigEntryList(kind, entries), meta.Meta);
    }
}

/// <summary>Config entries of one kind, sorted by name.</summary>
internal sealed record ConfigEntryList(string Kind, IReadOnlyList<IConfigEntry> Entries);

/// <summary>The config entries that a secondary datacenter replicates. The decoder restricts those that have unknown fields.</summary>
internal sealed record ReplicatedEntries(IReadOnlyList<IConfigEntry> Entries)
{
    /// <summary>The received entries of which no part may be stored.</summary>
    public IReadOnlyList<IConfigEntry> Omitted { get; init; } = [];

    /// <summary>Describes what the decoder has dropped or changed.</summary>
    public IReadOnlyCollection<string> Warnings { get; init; } = [];
}
