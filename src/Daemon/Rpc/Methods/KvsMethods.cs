using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>KVS</c> RPC service.</summary>
internal static class KvsMethods
{
    /// <summary>Applies a KV write. Returns whether a conditional operation succeeded, and false for all other operations.</summary>
    public static readonly ServiceMethod<KvsRequest, bool> Apply = new(
        "KVS.Apply", MethodRoute.Write, RpcScheduling.Inline,
        KvsRequestCodec.Write, KvsRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("key:write")
        {
            Allows = static (rights, request) => request.Op == KvsOp.DeleteTree
                ? rights.MayWriteKeys(request.DirEnt.Key) : rights.MayWriteKey(request.DirEnt.Key),
        },
    };

    /// <summary>Reads a key; returns null if it is missing. A non-blocking read completes synchronously and does not allocate.</summary>
    public static readonly ServiceMethod<KeyRequest, DirEntry?> Get = new(
        "KVS.Get", MethodRoute.Read, RpcScheduling.Inline,
        KeyRequestCodec.Write, KeyRequestCodec.Read, ReplyForm.Row("Entries", DirEntryCodec.Write, DirEntryCodec.Read))
    {
        Access = new("key:read") { Allows = static (rights, request) => rights.MayReadKey(request.Key.Span) },
        Special = static answer => new KeyReadMethod("KVS.Get", answer),
    };

    /// <summary>Lists the entries under a prefix, in byte order.</summary>
    public static readonly ServiceMethod<KeyRequest, IReadOnlyList<DirEntry>> List = new(
        "KVS.List", MethodRoute.Read, RpcScheduling.ThreadPool,
        KeyRequestCodec.Write, KeyRequestCodec.Read, ReplyForm.List("Entries", DirEntryCodec.Write, DirEntryCodec.Read))
    {
        Access = new("key:read, key:list") { IsByService = true },
    };

    /// <summary>Lists keys in byte order. Keys truncated at the separator are deduplicated.</summary>
    public static readonly ServiceMethod<KeyListRequest, KeyNames> ListKeys = new(
        "KVS.ListKeys", MethodRoute.Read, RpcScheduling.ThreadPool,
        KeyListRequestCodec.Write, KeyListRequestCodec.Read, ReplyForm.Value("Keys", KeyNames.Write, KeyNames.Read, KeyNames.None))
    {
        Access = new("key:read, key:list") { IsByService = true },
    };
}
