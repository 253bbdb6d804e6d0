using System.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>Log messages about RPCs forwarded to the leader or to another datacenter. Event IDs 5440 to 5449.</summary>
internal static partial class ForwardingLog
{
    [LoggerMessage(5440, LogLevel.Warning, "Raft has a leader but other tracking of the node would indicate that the node is "
        + "unhealthy or does not exist. The network may be misconfigured.: leader={Leader}")]
    public static partial void LeaderNotTracked(ILogger logger, string leader);

    [LoggerMessage(5441, LogLevel.Error,
        "RPC failed to server in DC: server={Server} datacenter={Datacenter} method={Method} error={Error}")]
    public static partial void DatacenterCallFailed(ILogger logger, IPEndPoint server, string datacenter, string method, string error);

    [LoggerMessage(5442, LogLevel.Warning,
        "forwarding blocking queries until this server has caught up with the leader: applied_index={Applied} leader_index={Leader}")]
    public static partial void FollowerLags(ILogger logger, ulong applied, ulong leader);

    [LoggerMessage(5443, LogLevel.Information,
        "forwarding blocking queries, because the leader has other ACL settings: local={Local} leader={Leader}")]
    public static partial void AclSettingsDiffer(ILogger logger, string local, string leader);
}
