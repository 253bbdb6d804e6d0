using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The replication status method of the <c>ACL</c> service.</summary>
internal static class AclReplicationMethods
{
    /// <summary>Served by the leader, because only the leader replicates. Requires no token.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, AclReplicationStatus> Status = new(
        "ACL.ReplicationStatus", MethodRoute.Leader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.Plain(AclReplicationStatusCodec.Write, AclReplicationStatusCodec.Read))
    {
        Access = new("none") { IsOpen = true },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
    };
}
