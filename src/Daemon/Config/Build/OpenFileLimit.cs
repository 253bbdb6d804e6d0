using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Fits the connection limits to the process's open file limit.</summary>
internal static class OpenFileLimit
{
    /// <summary>File descriptors that the agent needs in addition to client connections.</summary>
    private const int Reserved = 20;

    private const int LoopbackConnectionsMax = 10_000;

    /// <summary>Returns a connection limit that leaves at least half of the descriptors to other addresses and to the cluster.</summary>
    public static int GetDefaultLoopbackConnections() => CurrentPlatform.Host.ReadLimit(ProcessLimit.OpenFiles) is >= 0 and long limit
        ? (int)Math.Min(limit / 2, LoopbackConnectionsMax) : LoopbackConnectionsMax;

    /// <exception cref="ConfigException">A single client could exhaust all file descriptors.</exception>
    public static void Check(int maxConnectionsPerClient)
    {
        if (maxConnectionsPerClient <= 0 || CurrentPlatform.Host.ReadLimit(ProcessLimit.OpenFiles) is not (>= 0 and long limit)) return;
        if (maxConnectionsPerClient + Reserved <= limit) return;
        throw new ConfigException(
            $"system allows a max of {limit} file descriptors, but limits.http_max_conns_per_client: {maxConnectionsPerClient} "
            + $"needs at least {maxConnectionsPerClient + Reserved}");
    }
}
