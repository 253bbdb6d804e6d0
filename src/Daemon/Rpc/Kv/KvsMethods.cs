using System.Text;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>KVS</c> RPC service.</summary>
internal static class KvsMethods
{
    /// <summary>A smaller value costs less to send again than a conditional read does.</summary>
    internal const int HeldValueMin = 8 * 1024;

    /// <summary>The size of a list that a connection's read loop may encode without delaying its other streams.</summary>
    private const int InlineListBytes = 32 * 1024;

    /// <summary>The approximate size of an encoded entry, excluding its key and value.</summary>
    private const int EntryBytes = 80;

    /// <summary>Applies a KV write. Returns whether a conditional operation succeeded, and false for all other operations.</summary>
    public static readonly WriteMethod<KvsRequest, bool> Apply = new(
        "KVS.Apply", RpcScheduling.Inline, KvsRequestCodec.Write, KvsRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("key:write")
        {
            Allows = static (authorizer, request) => request.Op == KvsOp.DeleteTree
                ? authorizer.MayWriteKeys(request.DirEnt.Key) : authorizer.MayWriteKey(request.DirEnt.Key),
        },
        Audit = static (log, request, applied) =>
        {
            log.AddKey(request.Op, request.DirEnt);
            log.MarkConflict(!applied && request.Op is KvsOp.Cas or KvsOp.DeleteCas or KvsOp.Lock or KvsOp.Unlock);
        },
        MeasureValues = static request => request.DirEnt.Value?.Length ?? 0,
    };

    /// <summary>Restarts a key's TTL, and returns true. Consul has no such method.</summary>
    public static readonly WriteMethod<KvRefreshRequest, bool> Refresh = new(
        "KVS.Refresh", RpcScheduling.ThreadPool, KvRefreshRequestCodec.Write, KvRefreshRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("key:write") { Allows = static (authorizer, request) => authorizer.MayWriteKey(request.Key) },
        Audit = static (log, request, _) => log.Add("refresh", "key", Encoding.UTF8.GetString(request.Key)),
    };

    /// <summary>Reads a key; returns null if it is missing. A non-blocking read completes synchronously and does not allocate.</summary>
    public static readonly ServiceMethod<KeyRequest, KvRow?> Get = new(
        "KVS.Get", MethodRoute.Read, RpcScheduling.Inline,
        KeyRequestCodec.Write, KeyRequestCodec.Read, ReplyForm.Value<KvRow?>("Entries", WriteSingle, ReadSingle, missing: null))
    {
        Access = new("key:read") { Allows = static (authorizer, request) => authorizer.MayReadKey(request.Key.Span) },
        Special = static handler => new KeyReadMethod("KVS.Get", handler),
        Conditional = ConditionalRead.Rows<KvRow?, KvRow>(
            static entry => HasLargeValue(entry) ? [entry!.Value] : [], static (_, rows) => rows.Count == 0 ? default(KvRow?) : rows[0],
            EqualityComparer<KvRow>.Default),
        ConditionalIfLarge = new(HashKey, HasLargeValue),
    };

    /// <summary>Lists the entries under a prefix, in byte order.</summary>
    public static readonly ServiceMethod<KeyRequest, IReadOnlyList<KvRow>> List = new(
        "KVS.List", MethodRoute.Read, RpcScheduling.Inline,
        KeyRequestCodec.Write, KeyRequestCodec.Read, ReplyForm.List("Entries", KvRowCodec.Write, KvRowCodec.Read))
    {
        Access = new("key:read, key:list") { IsByService = true },
        Conditional = ConditionalRead.List(EqualityComparer<KvRow>.Default),
        IsLarge = IsLargeList,
    };

    /// <summary>Lists keys in byte order. Keys truncated at the separator are deduplicated.</summary>
    public static readonly ServiceMethod<KeyListRequest, KeyNames> ListKeys = new(
        "KVS.ListKeys", MethodRoute.Read, RpcScheduling.ThreadPool,
        KeyListRequestCodec.Write, KeyListRequestCodec.Read, ReplyForm.Value("Keys", KeyNames.Write, KeyNames.Read, KeyNames.None))
    {
        Access = new("key:read, key:list") { IsByService = true },
        Conditional = ConditionalRead.Rows<KeyNames, KeyNames>(
            static names => names.Count == 0 ? [] : names.AsRow, static (_, rows) => rows.Count == 0 ? KeyNames.None : rows[0],
            KeyNames.ContentComparer),
    };

    /// <summary>Returns the changes to a key or prefix after an index, or its full contents if those are not all available.</summary>
    public static readonly ServiceMethod<KvChangesRequest, KvChangeSet> Changes = new(
        "KVS.Changes", MethodRoute.Read, RpcScheduling.ThreadPool,
        KvChangesRequestCodec.Write, KvChangesRequestCodec.Read,
        ReplyForm.Value("Changes", KvChangeSetCodec.Write, KvChangeSetCodec.Read, KvChangeSet.None))
    {
        Access = new("key:read, key:list")
        {
            IsByService = true,
            Allows = static (authorizer, request) => request.Recurse || authorizer.MayReadKey(request.Key.Span),
        },
    };

    /// <summary>Returns what turns the caller's result of <see cref="List"/> into the current one.</summary>
    public static readonly ServiceMethod<KvListChangesRequest, KvListChanges> ListChanges = new(
        "KVS.ListChanges", MethodRoute.Read, RpcScheduling.ThreadPool,
        KvListChangesRequestCodec.Write, KvListChangesRequestCodec.Read,
        ReplyForm.Value("Changes", KvListChangesCodec.Write, KvListChangesCodec.Read, KvListChanges.None))
    {
        Access = new("key:read, key:list") { IsByService = true },
    };

    /// <summary>Encodes a row like <see cref="ReplyForm.Row"/>: as a list with one element, or as nil.</summary>
    private static void WriteSingle(MsgPackWriter writer, KvRow? found)
    {
        if (found is not { } row)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteArrayHeader(1);
        KvRowCodec.Write(writer, row);
    }

    private static KvRow? ReadSingle(ref MsgPackReader reader) =>
        ReplyForm.ReadFirst(ref reader, DirEntryCodec.Read) is { } entry ? new KvRow(entry) : default(KvRow?);

    private static bool HasLargeValue(KvRow? entry) => entry?.Value.Length >= HeldValueMin;

    private static int HashKey(KeyRequest request)
    {
        var hash = default(HashCode);
        hash.AddBytes(request.Key.Span);
        hash.Add(request.Datacenter);
        return hash.ToHashCode();
    }

    private static bool IsLargeList(IReadOnlyList<KvRow> entries)
    {
        long bytes = 0;
        for (int i = 0; i < entries.Count && bytes <= InlineListBytes; i++)
            bytes += EntryBytes + entries[i].Key.Length + entries[i].Value.Length;
        return bytes > InlineListBytes;
    }
}
