using System.Net;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Keeps trying the members of the previous run, for an agent without <c>retry_join</c>. The pool tries them only once, which fails if the
/// hosts start before their network. The addresses may belong to another cluster by now, so each is inspected before it is joined.
/// </summary>
/// <param name="pools">Must not have started yet, because that replaces the persisted servers.</param>
internal sealed class FormerMemberJoin(GossipPools pools, TimeProvider time, ILogger logger)
{
    private const string Pool = "LAN";

    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(15);

    private readonly string _clusterId = pools.LastServers.Cluster;
    private readonly IReadOnlyList<string> _servers = pools.LastServers.Addresses;

    /// <summary>Returns when the agent has found its cluster, or the pool knows all former members and retries them itself.</summary>
    /// <param name="check">Returns why the pool must be joined again, or null; see <see cref="JoinGoal"/>.</param>
    public async Task RunAsync(JoinAttempt join, Func<string?> check, TimeSpan interval, CancellationToken cancellation)
    {
        if (pools.FormerLan is not { } pool || pools.Lan.FormerMembers.Count == 0) return;
        // Names and addresses identify only Consul's servers, which have no cluster ID.
        var cluster = new FormerCluster(
            pool, _clusterId.Length > 0 ? [] : pools.Lan.FormerMembers.ToDictionary(StringComparer.Ordinal), _clusterId,
            new JoinAddresses(() => pools.Lan.Local.Port), discovery: null, time);
        for (bool isFirst = true; ; isFirst = false)
        {
            await Task.Delay(RetryJoin.GetCheckDelay(interval), time, cancellation);
            if (check() is not { } reason || SelectMissing() is not [_, ..] missing) return;
            if (isFirst) logger.JoiningAgain(Pool, reason);
            PoolListing? listing = await cluster.ProbeAsync(missing, s_probeTimeout, cancellation);
            string? error = listing is null ? "no former member leads to a live server"
                : cluster.IsOther(listing) ? $"{listing.Source} belongs to another cluster"
                : (await join([listing.Source.ToString()], cancellation)).Error;
            if (error is not null) logger.JoinWillBeRetried(Pool, interval, error);
        }
    }

    /// <summary>Returns a few of the former members that the pool does not know, the servers first.</summary>
    private string[] SelectMissing() =>
    [
        .. _servers.Shuffle().Concat(pools.Lan.FormerMembers.Shuffle().Select(static member => member.Value.ToString()))
            .Except(pools.Lan.AllMembers.Select(static member => new IPEndPoint(member.Address, member.Port).ToString()))
            .Take(FormerCluster.EntriesMax),
    ];
}
