using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Datacenters;

/// <summary>Log messages about other datacenters. Event IDs 5500 to 5519.</summary>
internal static partial class DatacenterLog
{
    [LoggerMessage(5500, LogLevel.Information, "Handled event for server in area: event={Event} server={Server} area=wan")]
    public static partial void ServerEvent(ILogger logger, string @event, string server);

    [LoggerMessage(5501, LogLevel.Warning, "RPC request for DC is currently failing as no path was found: datacenter={Datacenter}")]
    public static partial void NoPath(ILogger logger, string datacenter);

    [LoggerMessage(5502, LogLevel.Warning, "RPC request to DC is currently failing as no server can be reached: datacenter={Datacenter}")]
    public static partial void Offline(ILogger logger, string datacenter);

    [LoggerMessage(5503, LogLevel.Debug, "cycled away from server: server={Server}")]
    public static partial void Cycled(ILogger logger, RpcServerAddress server);

    [LoggerMessage(5504, LogLevel.Debug, "pinging server failed: server={Server} error={Error}")]
    public static partial void PingFailed(ILogger logger, RpcServerAddress server, string error);

    [LoggerMessage(5505, LogLevel.Debug, "No healthy servers during rebalance, aborting: datacenter={Datacenter}")]
    public static partial void NoneHealthy(ILogger logger, string datacenter);

    [LoggerMessage(5506, LogLevel.Debug, "Rebalanced servers, new active server: number_of_servers={Count} active_server={Server}")]
    public static partial void Rebalanced(ILogger logger, int count, RpcServerAddress server);

    [LoggerMessage(5507, LogLevel.Information, "datacenter is reachable again: datacenter={Datacenter}")]
    public static partial void Back(ILogger logger, string datacenter);
}
