using System.Text;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The forms that replies have. Most reads answer with one value under a key, and their metadata around it: <see cref="List"/>,
/// <see cref="Row"/> and <see cref="Value"/>. A reply with more fields is a structure with <c>IsReply</c>.
/// </summary>
internal static class ReplyForm
{
    /// <summary>Nothing but that the call succeeded: an empty map. Whatever comes is taken as one.</summary>
    public static readonly ReplyForm<bool> Empty = new(static (writer, _) => writer.WriteMapHeader(0), static (ref reader) =>
    {
        reader.Skip();
        return true;
    });

    /// <summary>Nothing at all. Whatever comes is taken as that.</summary>
    public static readonly ReplyForm<bool> Nil = new(static (writer, _) => writer.WriteNil(), static (ref reader) =>
    {
        reader.Skip();
        return true;
    });

    public static readonly ReplyForm<bool> Flag =
        Plain(static (writer, value) => writer.WriteBool(value), static (ref reader) => reader.ReadBool());

    public static readonly ReplyForm<string> Text =
        Plain(static (writer, value) => writer.WriteString(value), static (ref reader) => reader.ReadString());

    /// <summary>A list, which Consul cannot read as nil.</summary>
    public static readonly ReplyForm<IReadOnlyList<string>> Texts = Plain<IReadOnlyList<string>>(
        MsgPackCollections.WriteStrings, static (ref reader) => MsgPackCollections.ReadStrings(ref reader) ?? []);

    /// <summary>The metadata of a read and nothing else. The value is true.</summary>
    public static readonly ReplyForm<bool> Metadata = new(
        static (writer, reply) =>
        {
            writer.WriteMapHeader(QueryMetaFields.Count + QueryMetaFields.Extra(reply.Meta));
            QueryMetaFields.Write(writer, reply.Meta, 0, QueryMetaFields.Count);
        },
        static (ref reader) => RpcResult<bool>.Ok(true, ReadMeta(ref reader)));

    /// <summary>The value alone.</summary>
    public static ReplyForm<T> Plain<T>(MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read) => new(
        (writer, reply) => write(writer, reply.Value), (ref reader) => RpcResult<T>.Ok(read(ref reader)));

    /// <summary>A list; <see cref="Unset"/> is nil.</summary>
    public static ReplyForm<IReadOnlyList<T>> List<T>(
        string key, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read) => Value<IReadOnlyList<T>>(
            key,
            (writer, list) => MsgPackCollections.WriteList(writer, Unset.Is(list) ? null : list, write),
            (ref reader) => MsgPackCollections.ReadList(ref reader, read) ?? Unset.List<T>(),
            Unset.List<T>());

    /// <summary>A <see cref="List"/> of the state's own rows, for which many may wait.</summary>
    public static ReplyForm<IReadOnlyList<T>> SharedList<T>(
        string key, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read)
        where T : class => Value<IReadOnlyList<T>>(
            key,
            new SharedListWriter<T>(write).Write,
            (ref reader) => MsgPackCollections.ReadList(ref reader, read) ?? Unset.List<T>(),
            Unset.List<T>());

    /// <summary>A list of the one row that was found; nil for null.</summary>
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

    /// <summary>One value that may be missing, which is nil.</summary>
    public static ReplyForm<T?> Optional<T>(string key, MsgPackCollections.ItemWriter<T?> write, MsgPackCollections.ItemReader<T> read)
        where T : class => Value<T?>(key, write, (ref reader) => reader.TryReadNil() ? null : read(ref reader), missing: null);

    /// <param name="missing">The value of a reply without one.</param>
    public static ReplyForm<T> Value<T>(
        string key, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read, T missing)
    {
        var form = new Keyed<T>(Encoding.ASCII.GetBytes(key), write, read, missing);
        return new ReplyForm<T>(form.Write, form.Read);
    }

    private static T? ReadFirst<T>(ref MsgPackReader reader, MsgPackCollections.ItemReader<T> read)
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
        private readonly int _place = QueryMetaFields.CountBefore(ownKey);

        public void Write(MsgPackWriter writer, RpcResult<T> reply)
        {
            writer.WriteMapHeader(1 + QueryMetaFields.Count + QueryMetaFields.Extra(reply.Meta));
            QueryMetaFields.Write(writer, reply.Meta, 0, _place);
            writer.WriteKey(ownKey);
            write(writer, reply.Value);
            QueryMetaFields.Write(writer, reply.Meta, _place, QueryMetaFields.Count);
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
