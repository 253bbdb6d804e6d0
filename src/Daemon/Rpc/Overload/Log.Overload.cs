using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>Log messages for overload protection. Event ID 6860.</summary>
internal static partial class OverloadLog
{
    [LoggerMessage(6860, LogLevel.Warning,
        "limiting a client that sends too many expensive requests: client={Client} accessorID={Accessor} queued={Queued} delay={Delay}ms "
        + "rejected={Rejected}")]
    public static partial void ClientOverloads(ILogger logger, Requester client, string accessor, int queued, long delay, long rejected);
}
