using System.Text;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The wire encodings of RPC replies. Most reads reply with one value under a key, alongside the query metadata: see <see cref="List"/>,
/// <see cref="Row"/> and <see cref="Value"/>. A reply with more fields is a struct marked <c>IsReply</c>.
/// </summary>
internal static class ReplyForm
{
    /// <summary>The number of catalog rows that a connection's read loop may encode without delaying its other streams.</summary>
    public const int InlineRowsMax = 16;

    /// <summary>An empty map, which only signals success. The decoder accepts any value.</summary>
    public static readonly ReplyForm<bool> Empty = new(static (writer, _) => writer.WriteMapHeader(0), static (ref reader) =>
    {
        reader.Skip();
        return true;
    });

    /// <summary>A nil reply. The decoder accepts any value.</summary>
    public static readonly ReplyForm<bool> Nil = new(static (writer, _) => writer.WriteNil(), static (ref reader) =>
    {
        reader.Skip();
        return true;
    });

    public static readonly ReplyForm<bool> Flag =
        Plain(static (writer, value) => writer.WriteBool(value), static (ref reader) => reader.ReadBool());

    public static readonly ReplyForm<string> Text =
        Plain(static (writer, value) => writer.WriteString(value), static (ref reader) => reader.ReadString());

    /// <summary>A list of strings. It is never encoded as nil, which Consul cannot decode here.</summary>
    public static readonly ReplyForm<IReadOnlyList<string>> Texts = Plain<IReadOnlyList<string>>(
        MsgPackCollections.WriteStrings, static (ref reader) => MsgPackCollections.ReadStrings(ref reader) ?? []);

    /// <summary>Only the query metadata. The decoded value is always true.</summary>
    public static readonly ReplyForm<bool> Metadata = new(
        static (writer, reply) =>
        {
            writer.WriteMapHeader(QueryMetaFields.Count + QueryMetaFields.Extra(reply.Meta));
            QueryMetaFields.Write(writer, reply.Meta, 0, QueryMetaFields.Count);
        },
        static (ref reader) => RpcResult<bool>.Ok(true, ReadMeta(ref reader)));

    /// <summary>Creates an encoding for a bare value, without query metadata.</summary>
    public static ReplyForm<T> Plain<T>(MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read) => new(
        (writer, reply) => write(writer, reply.Value), (ref reader) => RpcResult<T>.Ok(read(ref reader)));

    /// <summary>Creates an encoding for a list. <see cref="Unset"/> is encoded as nil.</summary>
    public static ReplyForm<IReadOnlyList<T>> List<T>(
        string key, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read) => Value<IReadOnlyList<T>>(
            key,
            (writer, list) => MsgPackCollections.WriteList(writer, Unset.Is(list) ? null : list, write),
            (ref reader) => MsgPackCollections.ReadList(ref reader, read) ?? Unset.List<T>(),
            Unset.List<T>());

    /// <summary>
    /// Like <see cref="List"/>, for state store rows that many blocking queries may return. The encoded bytes are shared between replies.
    /// </summary>
    public static ReplyForm<IReadOnlyList<T>> SharedList<T>(
        string key, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read)
        where T : class => Value<IReadOnlyList<T>>(
            key,
            new SharedListWriter<T>(write).Write,
            (ref reader) => MsgPackCollections.ReadList(ref reader, read) ?? Unset.List<T>(),
            Unset.List<T>());

    /// <summary>Creates an encoding for a single row, sent as a one-element list. Null is encoded as nil.</summary>
    public static ReplyForm<T?> Row<T>(string key, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read)
        where T : class => Value<T?>(
            key,
            (writer, row) =>
            {
                if (row is null)
                {
                    writer.WriteNil();
                    return;
                }

                writer.WriteArrayHeader(1);
                write(writer, row);
            },
            (ref reader) => ReadFirst(ref reader, read),
            missing: null);

    /// <summary>Creates an encoding for an optional value. A missing value is encoded as nil.</summary>
    public static ReplyForm<T?> Optional<T>(string key, MsgPackCollections.ItemWriter<T?> write, MsgPackCollections.ItemReader<T> read)
        where T : class => Value<T?>(key, write, (ref reader) => reader.TryReadNil() ? null : read(ref reader), missing: null);

    /// <param name="missing">The value to use if the reply lacks the key.</param>
    public static ReplyForm<T> Value<T>(
        string key, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read, T missing)
    {
        var form = new Keyed<T>(Encoding.ASCII.GetBytes(key), write, read, missing);
        return new ReplyForm<T>(form.Write, form.Read);
    }

    /// <summary>Reads the first element of a list, or null if it is empty or nil.</summary>
    public static T? ReadFirst<T>(ref MsgPackReader reader, MsgPackCollections.ItemReader<T> read)
        where T : class
    {
        T? row = null;
        int count = reader.ReadArrayHeader();
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            if (i == 0) row = read(ref reader);
            else reader.Skip();
        }

        return row;
    }

    private static QueryMeta ReadMeta(ref MsgPackReader reader)
    {
        var meta = default(QueryMetaReader);
        int count = reader.ReadMapHeader();
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            if (!meta.TryRead(ref reader, reader.ReadKey())) reader.Skip();
        }

        return meta.Meta;
    }

    private sealed class Keyed<T>(
        byte[] ownKey, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read, T missing)
    {
        private readonly int _position = QueryMetaFields.CountBefore(ownKey);

        public void Write(MsgPackWriter writer, RpcResult<T> reply)
        {
            writer.WriteMapHeader(1 + QueryMetaFields.Count + QueryMetaFields.Extra(reply.Meta));
            QueryMetaFields.Write(writer, reply.Meta, 0, _position);
            writer.WriteKey(ownKey);
            write(writer, reply.Value);
            QueryMetaFields.Write(writer, reply.Meta, _position, QueryMetaFields.Count);
        }

        public RpcResult<T> Read(ref MsgPackReader reader)
        {
            T value = missing;
            var meta = default(QueryMetaReader);
            int count = reader.ReadMapHeader();
            for (int i = 0; i < count && !reader.Failed; i++)
            {
                ReadOnlySpan<byte> key = reader.ReadKey();
                if (key.SequenceEqual(ownKey)) value = read(ref reader);
                else if (!meta.TryRead(ref reader, key)) reader.Skip();
            }

            return RpcResult<T>.Ok(value, meta.Meta);
        }
    }
}
