namespace Consul.Fast.Daemon.Client.Core;

/// <summary>What a client agent has last found out about a server, from best to worst.</summary>
internal enum ServerHealth
{
    Current,

    /// <summary>The server responds, but has lost contact with the leader.</summary>
    Lagging,

    /// <summary>The server does not respond, or cannot serve stale reads.</summary>
    Silent,

    Unknown,
}

/// <summary>The state that <see cref="LocalRoute"/> has for one server.</summary>
/// <param name="rank">Orders the read replicas.</param>
internal sealed class TrackedServer(RpcServerAddress address, bool isReplica, ulong rank)
{
    public RpcServerAddress Address => address;

    public bool IsReplica => isReplica;

    public ulong Rank => rank;

    public ServerHealth Health { get; private set; } = ServerHealth.Unknown;

    /// <summary>The time of the evidence for <see cref="Health"/>. For a probe, that is its start.</summary>
    public TimeSpan FoundAt { get; private set; } = TimeSpan.MinValue;

    /// <summary>Since when the server has been lagging or silent; null if it is not known to be either.</summary>
    public TimeSpan? UnhealthySince { get; private set; }

    /// <summary>The start of the latest probe.</summary>
    public TimeSpan ProbedAt { get; private set; } = TimeSpan.MinValue;

    public bool IsProbing { get; set; }

    /// <summary>Whether a sender has seen a reason to probe the server soon.</summary>
    public bool IsProbeRequested { get; set; }

    public void StartProbe(TimeSpan now) => (ProbedAt, IsProbing, IsProbeRequested) = (now, true, false);

    /// <summary>Records evidence, unless there is later evidence.</summary>
    public void Record(ServerHealth health, TimeSpan at)
    {
        if (at < FoundAt) return;
        (Health, FoundAt) = (health, at);
        UnhealthySince = health is ServerHealth.Lagging or ServerHealth.Silent ? UnhealthySince ?? at : null;
    }

    /// <summary>
    /// Returns whether this server can replace an unhealthy one. Evidence from before that server's problem does not count, because all
    /// servers may have the same problem, such as a lost leader. A read replica replaces no voter.
    /// </summary>
    public bool IsBetterThan(TrackedServer other) =>
        Health < other.Health && FoundAt >= other.UnhealthySince && (other.IsReplica || !IsReplica);
}
