namespace Consul.Fast.Daemon.Pools;

/// <summary>Where an agent got a LAN address from. An address that an operator passes to <c>join</c> is not subject to the rule.</summary>
internal enum JoinSource
{
    /// <summary><c>retry_join</c> or <c>start_join</c>.</summary>
    List,

    /// <summary>The members of the previous run, in the Serf snapshot.</summary>
    Snapshot,

    /// <summary><see cref="LastKnownServers"/>.</summary>
    LastServers,
}

internal enum JoinDecision
{
    /// <summary>Join the pool as a member of the remembered cluster.</summary>
    Join,

    /// <summary>Stay unknown to the pool.</summary>
    Skip,

    /// <summary>Give up the remembered cluster, and follow the join list.</summary>
    Move,
}

/// <param name="IsStarting">
/// For the list, whether the agent has yet to find a server. For the snapshot, whether this is the first attempt with the member.
/// </param>
/// <param name="HasChangedList">Whether the join list has changed, and has not led to the agent's cluster since.</param>
/// <param name="OwnServerResponds">Whether a server of the remembered cluster responds itself. A member's report may be outdated.</param>
internal readonly record struct JoinSituation(JoinSource Source, bool IsStarting, bool HasChangedList, bool OwnServerResponds);

/// <summary>Decides whether an agent may join the LAN pool at an address, which may belong to another cluster by now. Pure.</summary>
internal static class JoinRule
{
    /// <param name="pool">See <see cref="RememberedCluster.Classify"/>.</param>
    public static JoinDecision Decide(PoolKind pool, JoinSituation situation) => (pool, situation) switch
    {
        (PoolKind.Own, _) => JoinDecision.Join,

        // A remembered address needs proof, except at the start: the servers may be down, replaced or rebuilt.
        (not PoolKind.Other, { Source: JoinSource.Snapshot, IsStarting: true }) => JoinDecision.Join,
        (_, { Source: not JoinSource.List }) => JoinDecision.Skip,

        // A list that has led to the agent's cluster before is trusted, unless a cluster ID contradicts it.
        (PoolKind.SameHosts, _) or (not PoolKind.Other, { HasChangedList: false }) => JoinDecision.Join,

        // The list does not lead to the agent's cluster.
        (_, { IsStarting: false }) => JoinDecision.Skip,
        (_, { OwnServerResponds: false }) or (not PoolKind.NoServer, { HasChangedList: true }) => JoinDecision.Move,
        _ => JoinDecision.Skip,
    };
}
