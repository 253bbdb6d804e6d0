namespace Consul.Fast.Daemon.Telemetry.Load.Core;

/// <summary>The values of <see cref="LimitRejections.Limit"/>.</summary>
internal static class LimitNames
{
    public const string ReadRate = "limits.request_limits.read_rate";
    public const string WriteRate = "limits.request_limits.write_rate";
    public const string RpcRate = "limits.rpc_rate";
    public const string Overload = "limits.overload_protection";
    public const string HttpConnections = "limits.http_max_conns_per_client";
    public const string RpcConnections = "limits.rpc_max_conns_per_client";

    /// <summary>The limit on blocking queries and streams, which follows from the memory limit.</summary>
    public const string Watches = "watches";
}
