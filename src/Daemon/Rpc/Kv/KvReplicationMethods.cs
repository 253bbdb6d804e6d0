using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The RPCs for KV replication between datacenters.</summary>
internal static class KvReplicationMethods
{
    /// <summary>
    /// Returns a text that identifies the history of the datacenter's keys. It changes when the cluster is rebuilt, recovered or restored.
    /// </summary>
    public static readonly ServiceMethod<KeyRequest, string> Lineage = new(
        "KVS.Lineage", MethodRoute.Read, RpcScheduling.Inline, KeyRequestCodec.Write, KeyRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("key:read") { Allows = static (authorizer, request) => authorizer.MayReadKey(request.Key.Span) },
    };

    /// <summary>Returns the rules that write under a prefix, in this datacenter and upstream of it.</summary>
    public static readonly ServiceMethod<KvUpstreamRequest, KvUpstream> Upstream = new(
        "KVS.ReplicationUpstream", MethodRoute.Leader, RpcScheduling.ThreadPool,
        KvUpstreamRequestCodec.Write, KvUpstreamRequestCodec.Read, ReplyForm.Plain<KvUpstream>(KvUpstreamCodec.Write, KvUpstreamCodec.Read))
    {
        Access = new("key:read") { Allows = static (authorizer, request) => authorizer.MayReadKey(Encoding.UTF8.GetBytes(request.Prefix)) },
    };

    /// <summary>Served by the leader, because only the leader replicates.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<KvReplicationStatus>> Status = new(
        "Operator.KVReplication", MethodRoute.Leader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Prefixes", KvReplicationStatusCodec.Write, KvReplicationStatusCodec.Read))
    {
        Access = new("operator:read") { Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Operator) },
        RateClass = RequestClass.Exempt,
    };
}
