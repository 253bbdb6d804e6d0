using System.Globalization;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Checks the configuration against the process's open file limit.</summary>
internal static class OpenFileLimit
{
    /// <summary>File descriptors that the agent needs in addition to client connections.</summary>
    private const int Reserved = 20;
    private const string LimitsFile = "/proc/self/limits";

    /// <exception cref="ConfigException">A single client could exhaust all file descriptors.</exception>
    public static void Check(int maxConnectionsPerClient)
    {
        if (maxConnectionsPerClient <= 0 || Read() is not { } limit || maxConnectionsPerClient + Reserved <= limit) return;
        throw new ConfigException(
            $"system allows a max of {limit} file descriptors, but limits.http_max_conns_per_client: {maxConnectionsPerClient} "
            + $"needs at least {maxConnectionsPerClient + Reserved}");
    }

    /// <summary>Returns the soft limit, or null if it is unknown or unlimited.</summary>
    private static long? Read()
    {
        if (!File.Exists(LimitsFile)) return null;
        const string Row = "Max open files";
        string? line = File.ReadLines(LimitsFile).FirstOrDefault(static line => line.StartsWith(Row, StringComparison.Ordinal));
        string? soft = line?[Row.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
        return long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out long limit) ? limit : null;
    }
}
