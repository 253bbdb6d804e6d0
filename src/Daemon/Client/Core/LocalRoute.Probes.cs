namespace Consul.Fast.Daemon.Client.Core;

/// <summary>
/// Schedules the probes. A server that is cut off from the leader sends no error: its stale reads succeed, and its blocking queries and
/// subscriptions look idle. The servers in use are therefore probed periodically. Other voters are probed to find a replacement, and to
/// rebalance the clients.
/// </summary>
internal sealed partial class LocalRoute
{
    /// <summary>A server whose state is older than this is lagging.</summary>
    public static readonly TimeSpan LagMax = TimeSpan.FromSeconds(3);

    /// <summary>The interval for a voter in use.</summary>
    public static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(10);

    /// <summary>The interval for read replicas and for requested probes. Without a leader, every reply requests one.</summary>
    public static readonly TimeSpan ShortProbeInterval = TimeSpan.FromSeconds(2);

    /// <summary>Replacements are tried one at a time, so that a pause of one server causes few new connections.</summary>
    public static readonly TimeSpan SearchInterval = TimeSpan.FromMilliseconds(250);

    public static readonly TimeSpan RebalanceIntervalMin = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan s_rebalanceSpread = TimeSpan.FromMinutes(1);

    /// <summary>How much each node adds to the rebalance interval, so that a server sees at most 64 rebalances per second.</summary>
    private static readonly TimeSpan s_rebalancePerNode = TimeSpan.FromSeconds(1.0 / 64);

    /// <summary>The voters that a rebalance has yet to try, in their new order. The first current one ends it.</summary>
    private readonly List<TrackedServer> _rebalanced = [];
    private TimeSpan _rebalanceAt = now + RebalanceIntervalMin;
    private TimeSpan _searchedAt = TimeSpan.MinValue;

    /// <summary>Returns the time between rebalances.</summary>
    /// <param name="chance">A random number from 0 to 1.</param>
    public static TimeSpan GetRebalanceInterval(int nodes, int servers, double chance)
    {
        TimeSpan spread = RebalanceIntervalMin + (s_rebalanceSpread * chance);
        TimeSpan scaled = s_rebalancePerNode * nodes / Math.Max(1, servers);
        return scaled > spread ? scaled : spread;
    }

    /// <summary>Handles a late reply, or one that shows lag. Returns whether a probe may be due sooner.</summary>
    public bool RequestProbe(RpcServerAddress address) => RequestProbes(Find(address));

    /// <summary>Starts the probes that are due. Call again after any report, and at the returned time.</summary>
    /// <param name="inUse">The servers on which blocking queries or subscriptions wait.</param>
    /// <param name="nodes">The number of members in the LAN pool.</param>
    public (RpcServerAddress[] Started, TimeSpan NextAt) StartProbes(IReadOnlyCollection<RpcServerAddress> inUse, int nodes, TimeSpan now)
    {
        if (now >= _rebalanceAt) StartRebalance(nodes, now);
        _rebalanced.RemoveAll(server => !_servers.Contains(server));
        TrackedServer[] due = [.. _servers.Where(server => GetProbeTime(server, inUse) <= now)];
        if (FindCandidate() is { } candidate && due.Contains(candidate)) _searchedAt = now;
        foreach (TrackedServer server in due) server.StartProbe(now);
        TimeSpan nextAt = _servers.Select(server => GetProbeTime(server, inUse)).Append(_rebalanceAt).Min();
        return ([.. due.Select(static server => server.Address)], nextAt);
    }

    /// <param name="lag">The age of the server's state, or null if the probe has failed.</param>
    public void EndProbe(RpcServerAddress address, TimeSpan? lag)
    {
        if (Find(address) is not { IsProbing: true } server) return;
        server.IsProbing = false;
        // Only the leader reports no lag at all, so a read replica that does has not caught up yet, and has forwarded the probe.
        bool hasFailed = lag is null || (server.IsReplica && lag == TimeSpan.Zero);
        server.Record(hasFailed ? ServerHealth.Silent : lag > LagMax ? ServerHealth.Lagging : ServerHealth.Current, server.ProbedAt);
        if (_rebalanced.FirstOrDefault() == server) ContinueRebalance();
        else if (Head is { } head && server.IsBetterThan(head)) MoveToFront([server]);
        UpdateOrder();
    }

    /// <summary>Requests probes of a server and of all unhealthy servers. Returns false if all of them were already requested.</summary>
    private bool RequestProbes(TrackedServer? server)
    {
        bool hasChanged = false;
        foreach (TrackedServer each in _servers)
        {
            if (each.IsProbeRequested || (each != server && each.UnhealthySince is null)) continue;
            hasChanged = each.IsProbeRequested = true;
        }

        return hasChanged;
    }

    private TimeSpan GetProbeTime(TrackedServer server, IReadOnlyCollection<RpcServerAddress> inUse)
    {
        // Until a current server has replaced it, an unhealthy server may become the best one again.
        bool needsReplacement = server.UnhealthySince is not null
            && !_servers.Exists(other => other.Health == ServerHealth.Current && other.IsBetterThan(server));
        bool hasNoAlternative = _servers.Count == 1 && !server.IsReplica && !needsReplacement;
        if (server.IsProbing || hasNoAlternative) return TimeSpan.MaxValue;
        if (_rebalanced.FirstOrDefault() == server) return TimeSpan.Zero;
        TimeSpan periodic = server.IsProbeRequested || IsWatchedReplica(server) ? server.ProbedAt + ShortProbeInterval
            : server == Head || needsReplacement || inUse.Contains(server.Address) ? server.ProbedAt + ProbeInterval
            : TimeSpan.MaxValue;
        return server == FindCandidate() && _searchedAt + SearchInterval < periodic ? _searchedAt + SearchInterval : periodic;
    }

    /// <summary>Read replicas are probed in the order of their rank, up to the first one that is not known to be unhealthy.</summary>
    private bool IsWatchedReplica(TrackedServer server) =>
        server.IsReplica && RankedReplicas.TakeWhile(each => each != server).All(static each => each.UnhealthySince is not null);

    /// <summary>Returns the next voter that may replace an unhealthy server, or null if none is needed or left.</summary>
    private TrackedServer? FindCandidate() => Voters.FirstOrDefault(voter => !voter.IsProbing
        && _servers.Exists(other => other != voter && voter.ProbedAt < other.UnhealthySince && !HasBetter(other)));

    private void StartRebalance(int nodes, TimeSpan now)
    {
        _rebalanced.Clear();
        foreach (TrackedServer voter in Voters) _rebalanced.Insert(below(_rebalanced.Count + 1), voter);
        _rebalanceAt = now + GetRebalanceInterval(nodes, _rebalanced.Count, below(1000) / 1000.0);
    }

    private void ContinueRebalance()
    {
        if (_rebalanced[0].Health != ServerHealth.Current)
        {
            _rebalanced.RemoveAt(0);
            return;
        }

        MoveToFront(_rebalanced);
        _rebalanced.Clear();
    }

    private void MoveToFront(IReadOnlyList<TrackedServer> first) => _servers = [.. first.Intersect(_servers), .. _servers.Except(first)];
}
