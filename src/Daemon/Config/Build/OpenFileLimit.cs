using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Fits the connection limits to the process's open file limit.</summary>
internal static class OpenFileLimit
{
    /// <summary>File descriptors that the agent needs in addition to client connections.</summary>
    private const int Reserved = 20;

    /// <summary>Returns the memory budget's limit, but leaves half of the descriptors to other addresses and to the cluster.</summary>
    public static int GetDefaultLoopbackConnections(bool isServer) => (int)Math.Min(
        MemoryBudget.Process.GetLoopbackConnections(isServer),
        CurrentPlatform.Host.ReadLimit(ProcessLimit.OpenFiles) is >= 0 and long limit ? limit / 2 : long.MaxValue);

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
