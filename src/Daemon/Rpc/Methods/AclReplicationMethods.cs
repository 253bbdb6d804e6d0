using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The part of the service <c>ACL</c> that tells how copying goes.</summary>
internal static class AclReplicationMethods
{
    /// <summary>Only the leader copies. Needs no token.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, AclReplicationStatus> Status = new(
        "ACL.ReplicationStatus", MethodRoute.ReadOfLeader, RpcScheduling.Inline,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.Plain(AclReplicationStatusCodec.Write, AclReplicationStatusCodec.Read))
    {
        Access = new("none") { IsOpen = true },
        Place = PrimaryRouting.Asked,
    };
}
