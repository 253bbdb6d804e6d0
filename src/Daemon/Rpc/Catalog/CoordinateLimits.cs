namespace Consul.Fast.Daemon.Rpc;

/// <summary>Limits the coordinate updates that the leader writes.</summary>
internal static class CoordinateLimits
{
    /// <summary>The maximum number of coordinates per command, which keeps log entries small.</summary>
    public const int BatchSize = 128;

    /// <summary>The maximum number of commands per period. Excess updates are dropped; agents soon send new ones.</summary>
    public const int BatchesMax = 5;
}
