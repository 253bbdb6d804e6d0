namespace Consul.Fast.Daemon.Client.Core;

/// <summary>
/// Decides which server of its datacenter a client agent uses. Senders and probes only report what they saw. A server's own failure moves
/// it to the end of the order. A lagging or silent server stays behind the others for as long as it has a
/// replacement, whatever fails meanwhile. Times are relative to an arbitrary fixed origin.
/// </summary>
/// <param name="below">Returns a random number from 0 up to, but excluding, its argument.</param>
internal sealed partial class LocalRoute(TimeSpan now, Func<int, int> below)
{
    /// <summary>The voters and the read replicas, in order of preference.</summary>
    private List<TrackedServer> _servers = [];

    /// <summary>The read replica for stale reads.</summary>
    private TrackedServer? _replica;

    public ServerOrder Order { get; private set; } = ServerOrder.Empty;

    private IEnumerable<TrackedServer> Voters => _servers.Where(static server => !server.IsReplica);

    private IEnumerable<TrackedServer> RankedReplicas =>
        _servers.Where(static server => server.IsReplica).OrderBy(static server => server.Rank);

    private TrackedServer? Head => Order.All is [var head, ..] ? Find(head) : null;

    /// <summary>Appends a server, or replaces the one with its node name.</summary>
    /// <param name="rank">Of the usable read replicas, the one with the lowest rank is selected.</param>
    public void Put(RpcServerAddress address, bool isReplica, ulong rank)
    {
        int known = _servers.FindIndex(each => each.Address.Node == address.Node);
        var server = new TrackedServer(address, isReplica, rank);
        if (known < 0) _servers.Add(server);
        else if (_servers[known].Address != address || _servers[known].IsReplica != isReplica) _servers[known] = server;
        UpdateOrder();
    }

    public void Remove(string node)
    {
        _servers.RemoveAll(each => each.Address.Node == node);
        UpdateOrder();
    }

    public bool Contains(string node) => _servers.Exists(each => each.Address.Node == node);

    /// <summary>Returns whether the requests that wait on a server should leave it, because another server can replace it.</summary>
    public bool HasBetter(RpcServerAddress address) =>
        Find(address) is { } server ? HasBetter(server) : Head is { Health: not ServerHealth.Silent };

    /// <summary>Handles an RPC that failed because of its server. The unhealthy servers are probed, because they may be needed.</summary>
    public void Fail(RpcServerAddress address)
    {
        if (Find(address) is not { } server) return;
        _servers.Remove(server);
        _servers.Add(server);
        RequestProbes(server: null);
        UpdateOrder();
    }

    /// <summary>Handles a read for which another server has replied first. A read replica is deselected until its next probe.</summary>
    public void Overtake(RpcServerAddress address, TimeSpan now)
    {
        if (_replica?.Address == address) _replica.Record(ServerHealth.Unknown, now);
        RequestProbe(address);
        Fail(address);
    }

    /// <summary>Handles a server that accepts no connection, or does not reply to a ping.</summary>
    public void MarkSilent(RpcServerAddress address, TimeSpan now)
    {
        Find(address)?.Record(ServerHealth.Silent, now);
        UpdateOrder();
    }

    private TrackedServer? Find(RpcServerAddress address) => _servers.Find(each => each.Address == address);

    private bool HasBetter(TrackedServer server) => _servers.Exists(other => other.IsBetterThan(server));

    private void UpdateOrder()
    {
        _servers = [.. _servers.OrderBy(server => HasBetter(server) ? server.Health : ServerHealth.Current)];
        _replica = RankedReplicas.FirstOrDefault(static each => each.Health == ServerHealth.Current)
            ?? RankedReplicas.FirstOrDefault(ServesOutage);
        RpcServerAddress[] voters = [.. Voters.Select(static server => server.Address)];
        RpcServerAddress[] all = voters.Length > 0 ? voters
            : [.. _servers.OrderBy(server => server != _replica).Select(static server => server.Address)];
        RpcServerAddress[] forStaleReads = _replica is null || voters.Length == 0 ? all : [_replica.Address, .. voters];
        Order = new ServerOrder(all, forStaleReads, _replica?.Address, _servers.Count, HasReplicas: _servers.Count > voters.Length);
    }

    /// <summary>Without a leader, the voters lag too and have enough work, so a lagging read replica is still used.</summary>
    private bool ServesOutage(TrackedServer replica) => replica.Health == ServerHealth.Lagging && !HasBetter(replica)
        && (replica == _replica || Voters.All(voter => voter.FoundAt >= replica.UnhealthySince));
}
