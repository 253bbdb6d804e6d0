using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Checks the configuration against the process's open file limit.</summary>
internal static class OpenFileLimit
{
    /// <summary>File descriptors that the agent needs in addition to client connections.</summary>
    private const int Reserved = 20;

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
