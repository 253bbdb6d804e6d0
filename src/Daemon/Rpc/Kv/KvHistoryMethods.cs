using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The RPCs of KV history. Consul has none of them.</summary>
internal static class KvHistoryMethods
{
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<KvHistoryRule>> ListRules = new(
        "KVS.HistoryRuleList", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Rules", KvHistoryRuleCodec.Write, KvHistoryRuleCodec.Read))
    {
        Access = new("operator:read") { Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Operator) },
    };

    /// <summary>
    /// Sets or deletes a rule, and returns false if the rule to delete does not exist. A rule uses the servers' memory and decides whether
    /// deleted values stay readable, so neither of the two permissions suffices alone.
    /// </summary>
    public static readonly WriteMethod<KvHistoryRequest, bool> ApplyRule = new(
        "KVS.HistoryRuleApply", RpcScheduling.ThreadPool, KvHistoryRequestCodec.Write, KvHistoryRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("operator:write, key:write")
        {
            Allows = static (authorizer, request) => authorizer.MayWrite(AccessResource.Operator) && authorizer.MayWriteKeys(request.Key),
        },
        Audit = static (log, request, _) => log.Add(request.Op, "history", Encoding.UTF8.GetString(request.Key)),
        IgnoresIdempotencyKey = static _ => true,
    };

    /// <summary>Lists the versions of a key or prefix, newest first.</summary>
    public static readonly ServiceMethod<KvHistoryQuery, IReadOnlyList<KvVersion>> ListVersions = new(
        "KVS.History", MethodRoute.Read, RpcScheduling.ThreadPool,
        KvHistoryQueryCodec.Write, KvHistoryQueryCodec.Read, ReplyForm.List("Versions", KvVersionCodec.Write, KvVersionCodec.Read))
    {
        Access = new("key:read, key:list") { IsByService = true },
    };

    /// <summary>Reads a key or prefix at a past index.</summary>
    public static readonly ServiceMethod<KvHistoryQuery, IReadOnlyList<KvRow>> ReadAt = new(
        "KVS.ReadAt", MethodRoute.Read, RpcScheduling.ThreadPool,
        KvHistoryQueryCodec.Write, KvHistoryQueryCodec.Read, ReplyForm.List("Entries", KvRowCodec.Write, KvRowCodec.Read))
    {
        Access = new("key:read, key:list") { IsByService = true },
    };

    /// <summary>Finds the index of a time, or of the state before the last change.</summary>
    public static readonly ServiceMethod<KvHistoryQuery, KvHistoryIndex> FindIndex = new(
        "KVS.HistoryIndex", MethodRoute.Read, RpcScheduling.ThreadPool, KvHistoryQueryCodec.Write, KvHistoryQueryCodec.Read,
        ReplyForm.Value("Position", KvHistoryIndexCodec.Write, KvHistoryIndexCodec.Read, KvHistoryIndex.None))
    {
        Access = new("key:read, key:list") { IsByService = true },
    };

    /// <summary>
    /// Discards a key's previous values, and returns whether its history had any. A writer of the key could otherwise hide its own changes,
    /// so this also requires <c>operator:write</c>.
    /// </summary>
    public static readonly WriteMethod<KvHistoryRequest, bool> Purge = new(
        "KVS.HistoryPurge", RpcScheduling.ThreadPool, KvHistoryRequestCodec.Write, KvHistoryRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("operator:write, key:write")
        {
            Allows = static (authorizer, request) => authorizer.MayWrite(AccessResource.Operator) && authorizer.MayWriteKey(request.Key),
        },
        Audit = static (log, request, _) => log.Add("purge", "key", Encoding.UTF8.GetString(request.Key)),
    };

    /// <summary>Restores a key or prefix to its state at a past index. Requires the same permissions as deleting it.</summary>
    public static readonly WriteMethod<KvHistoryRequest, KvRollbackResult> Rollback = new(
        "KVS.Rollback", RpcScheduling.ThreadPool, KvHistoryRequestCodec.Write, KvHistoryRequestCodec.Read,
        ReplyForm.Plain<KvRollbackResult>(KvRollbackResultCodec.Write, KvRollbackResultCodec.Read))
    {
        Access = new("key:write")
        {
            Allows = static (authorizer, request) =>
                request.Recurse ? authorizer.MayWriteKeys(request.Key) : authorizer.MayWriteKey(request.Key),
        },
        Audit = AuditRollback,
        IgnoresIdempotencyKey = static request => request.DryRun,
    };

    private static void AuditRollback(AuditEvent log, KvHistoryRequest request, KvRollbackResult? result)
    {
        log.Add(request.DryRun ? "plan-rollback" : "rollback", request.Recurse ? "prefix" : "key", Encoding.UTF8.GetString(request.Key));
        if (request.DryRun || result is null) return;
        foreach (KvRollbackChange change in result.Changes) log.Add(change.Action, "key", change.Key);
    }
}
