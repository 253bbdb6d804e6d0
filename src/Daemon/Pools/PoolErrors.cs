using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Error messages for joins and broadcasts, worded as in Consul so that operators can search for them.</summary>
internal static class PoolErrors
{
    /// <summary>The broadcast of a force-leave timed out.</summary>
    public const string RemovalTimeout = "timed out broadcasting node removal";

    /// <summary>The broadcast of this agent's leave timed out.</summary>
    public const string LeaveTimeout = "timeout while waiting for graceful leave";

    /// <summary>An operation was attempted while the agent was shutting down.</summary>
    public const string Stopped = "the gossip pool has stopped";

    /// <summary>Formats the error for a pool node that fails to start.</summary>
    public static string ForStart(GossipNodeOptions options, Exception ex)
    {
        string reason = ex.Message;
        if (ex is IOException && GetListener(reason) is { } listener)
        {
            string start = $"Failed to start {listener} listener on \"{options.Bind.Address}\" port {options.Bind.Port}: {reason}";
            // Consul opens the WAN pool's listeners itself, so its error has no memberlist prefix.
            return options.Admission is WanAdmission
                ? start
                : "Failed to create memberlist: Could not set up network transport: failed to obtain an address: " + start;
        }

        return ex is ArgumentException ? $"Failed to create memberlist: {reason}" : $"Failed to setup snapshot: {reason}";
    }

    private static string? GetListener(string reason)
    {
        if (reason.StartsWith("listen tcp ", StringComparison.Ordinal)) return "TCP";
        return reason.StartsWith("listen udp ", StringComparison.Ordinal) ? "UDP" : null;
    }
}
