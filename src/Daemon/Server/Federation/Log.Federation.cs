using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Federation;

/// <summary>Log messages about federation states. Event IDs 5525 to 5529.</summary>
internal static partial class FederationLog
{
    [LoggerMessage(5525, LogLevel.Information, "federation state anti-entropy synced: gateways={Gateways}")]
    public static partial void Synced(ILogger logger, int gateways);

    [LoggerMessage(5526, LogLevel.Error, "error performing anti-entropy sync of federation state: error={Error}")]
    public static partial void SyncFailed(ILogger logger, string error);

    [LoggerMessage(5527, LogLevel.Information, "pruning stale federation state: datacenter={Datacenter}")]
    public static partial void Forgotten(ILogger logger, string datacenter);

    [LoggerMessage(5528, LogLevel.Error, "error pruning stale federation state: datacenter={Datacenter} error={Error}")]
    public static partial void NotForgotten(ILogger logger, string datacenter, string error);
}
