using System.Collections.Concurrent;
using System.Net;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Performs every LAN join that no operator has requested. It fetches the members at an address without revealing this agent, and joins
/// them if <see cref="JoinRule"/> allows it. Thread safe.
/// </summary>
/// <param name="lan">Must have started.</param>
/// <param name="logger">The LAN pool's logger.</param>
internal sealed class JoinGate(
    LocalPool lan, FormerPool former, LastKnownServers lastServers, DeferredLeave restart, TimeProvider time, ILogger logger)
{
    /// <summary>Short, so that the clients find each other first: a single server that returns deregisters those it cannot find.</summary>
    private static readonly TimeSpan s_serverHeadStart = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, IPEndPoint> _formerMembers = lan.FormerMembers.ToDictionary(StringComparer.Ordinal);

    /// <summary>The pool's events replace the persisted servers.</summary>
    private readonly IPEndPoint[] _formerServers = [.. lastServers.Addresses];

    /// <summary>The addresses that each join list has resolved to most recently.</summary>
    private readonly ConcurrentDictionary<string, IReadOnlyList<JoinAddress>> _listed = new(StringComparer.Ordinal);
    private volatile bool _hasFoundServer = restart.HasStayed;

    /// <summary>Whether the agent has yet to find a server other than itself. Never becomes true again.</summary>
    public bool IsStarting
    {
        get
        {
            if (!_hasFoundServer && lastServers.OtherServers.Any(RememberedCluster.IsLiveServer)) _hasFoundServer = true;
            return !_hasFoundServer;
        }
    }

    /// <inheritdoc cref="DeferredLeave.HasUnconfirmedList"/>
    public bool HasUnconfirmedList => restart.HasUnconfirmedList;

    /// <summary>A server that was rebuilt alone meets no other server, whose cluster ID would replace the persisted one.</summary>
    private string RememberedId =>
        lastServers.Cluster.Length > 0 && lan.Local.Tag(ServerTags.ClusterTag) is { Length: > 0 } own ? own : lastServers.Cluster;

    private RememberedCluster Cluster => new(RememberedId, _formerMembers, [.. lastServers.OtherServers]);

    /// <summary>Handles a LAN member event. Does not block.</summary>
    public void OnMemberEvent(MemberEvent change)
    {
        if (RememberedCluster.IsLiveServer(change.Member) && change.Member.Name != lan.Local.Name) _hasFoundServer = true;
    }

    /// <summary>Tries each member of the previous run once, until one is joined.</summary>
    public async Task RejoinAsync(CancellationToken cancellation)
    {
        JoinAddress[] members = [.. _formerMembers.Shuffle().Select(static member => new JoinAddress(member.Value, member.Key))];
        // A client starts with its servers, which alone prove a cluster. Servers that did so would find each other, but not their clients.
        JoinAddress[] first = lan.Local.IsServer ? [] : Array.FindAll(members, member => _formerServers.Contains(member.Address));
        Task<bool> throughServers = TryRejoinAsync(first, throughServers: null, cancellation);
        if (await Task.WhenAll(throughServers, TryOthersAsync()) is [false, false] && members.Length > 0) logger.RejoinFailed();

        async Task<bool> TryOthersAsync()
        {
            await throughServers.WaitAtMostAsync(s_serverHeadStart, time, cancellation);
            foreach (JoinAddress member in members.Except(first))
            {
                if (throughServers.IsCompleted && await throughServers) break;
                if (await TryRejoinAsync([member], throughServers, cancellation)) return true;
            }

            return false;
        }
    }

    /// <summary>Returns a few of the former members that the pool does not know, the servers first.</summary>
    public string[] SelectMissingMembers() => _formerMembers.Count == 0 ? [] :
    [
        .. _formerServers.Shuffle().Concat(_formerMembers.Values.Shuffle()).Except(lan.AllMembers.Select(RememberedCluster.GetAddress))
            .Take(ClusterProbe.ConcurrentMax).Select(static address => address.ToString()),
    ];

    /// <inheritdoc cref="LastKnownServers.SelectFallback"/>
    public string[] SelectLastServers() => lastServers.SelectFallback();

    /// <summary>Returns the join for addresses that the agent remembers.</summary>
    public AddressJoin ForRemembered(JoinSource source) =>
        (addresses, cancellation) => RunAsync(new Attempt(source), addresses, cancellation);

    /// <summary>Returns the join for the addresses of a join list.</summary>
    /// <param name="key">The list's setting.</param>
    /// <param name="confirms">Whether a join of the agent's cluster confirms a changed list.</param>
    public AddressJoin ForList(string key, bool confirms) => async (addresses, cancellation) =>
    {
        _listed[key] = addresses;
        // A starting agent without former members is new or has left, so it has no cluster to stay in. With a confirmed list, a running
        // agent skips only another cluster ID, which the pool's admission does too.
        bool inspects = IsStarting ? _formerMembers.Count > 0 : HasUnconfirmedList;
        var attempt = new Attempt(JoinSource.List);
        JoinReport report = await (inspects ? RunAsync(attempt, addresses, cancellation) : JoinAsync(attempt, addresses, cancellation));
        if (report.Joined > 0 && confirms && !IsStarting) restart.ConfirmList();
        else if (report.Joined == 0 && attempt.HasMetOtherCluster) restart.RecordOtherCluster();
        return report;
    };

    /// <inheritdoc cref="ReconnectValidator"/>
    /// <remarks>A server that was recreated without its data has another cluster ID, but keeps its name or its listed address.</remarks>
    public async Task<string?> ValidateReconnectAsync(string node, IPEndPoint address, CancellationToken cancellation)
    {
        if (_listed.Values.Any(list => list.Any(listed => listed.Address.Equals(address)))) return null;
        PoolListing pool = await former.PullAsync(address, cancellation);
        if (pool.Error is { } error) return error;
        bool hasNode = pool.Members.Any(member => member.Name == node && RememberedCluster.GetAddress(member).Equals(address));
        if (hasNode || Cluster.Classify(pool.Members) == PoolKind.Own) return null;
        string reason = $"the address belongs to another cluster: it leads to neither the failed member '{node}' nor a live server of "
            + "this agent's cluster";
        logger.AddressSkipped(address, reason);
        return reason;
    }

    private async Task<bool> TryRejoinAsync(JoinAddress[] members, Task<bool>? throughServers, CancellationToken cancellation)
    {
        foreach (JoinAddress member in members) logger.Rejoining(member.Node, member.Address);
        var attempt = new Attempt(JoinSource.Snapshot) { IsFirst = true, ThroughServers = throughServers };
        return (await RunAsync(attempt, members, cancellation)).Joined > 0;
    }

    /// <summary>A pool with unknown servers may be another cluster, so it is joined only if the agent finds no other server.</summary>
    private async Task<bool> IsSupersededAsync(Attempt attempt, Inspection found)
    {
        if (attempt.ThroughServers is not { } throughServers) return false;
        if (Cluster.Classify(found.Pool.Members) != PoolKind.Unidentified) return throughServers.IsCompleted && await throughServers;
        return await throughServers || lastServers.OtherServers.Any(RememberedCluster.IsLiveServer);
    }

    private async Task<JoinReport> RunAsync(Attempt attempt, IReadOnlyList<JoinAddress> addresses, CancellationToken cancellation)
    {
        // A move waits for all other addresses, any of which may lead to the agent's own cluster.
        List<Inspection> moves = [];
        foreach (JoinAddress[] group in addresses.Distinct().Chunk(ClusterProbe.ConcurrentMax))
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            Task<Inspection>[] pulls =
                [.. group.Select(async address => new Inspection(address, await former.PullAsync(address.Address, stop.Token)))];
            try
            {
                await foreach (Task<Inspection> pull in Task.WhenEach(pulls))
                {
                    Inspection found = await pull;
                    cancellation.ThrowIfCancellationRequested();
                    if (found.Pool.Error is { } error) attempt.Errors[found.Address] = error;
                    else if (await IsSupersededAsync(attempt, found)) break;
                    else if (Decide(attempt, found, ownServerResponds: false) == JoinDecision.Move) moves.Add(found);
                    else await ApplyAsync(attempt, found, ownServerResponds: true, cancellation);
                    if (attempt is { Source: JoinSource.Snapshot, Joined: > 0 }) return attempt.ToReport(addresses);
                }
            }
            finally
            {
                await stop.CancelAsync();
                await Task.WhenAll(pulls);
            }
        }

        bool responds = moves.Count > 0 && IsStarting && await OwnServerRespondsAsync(cancellation);
        foreach (Inspection found in moves) await ApplyAsync(attempt, found, responds, cancellation);
        return attempt.ToReport(addresses);
    }

    private JoinDecision Decide(Attempt attempt, Inspection found, bool ownServerResponds) => JoinRule.Decide(
        Cluster.Classify(found.Pool.Members),
        new(attempt.Source, attempt.Source == JoinSource.List ? IsStarting : attempt.IsFirst, HasUnconfirmedList, ownServerResponds));

    private async Task<bool> OwnServerRespondsAsync(CancellationToken cancellation)
    {
        RememberedCluster cluster = Cluster;
        var probe = new ClusterProbe(former, cluster, time);
        return await probe.FindOwnPoolAsync(_formerServers, isSufficient: static _ => false, cancellation) is { } listing
            && cluster.IsFromOwnServer(listing);
    }

    private async Task ApplyAsync(Attempt attempt, Inspection found, bool ownServerResponds, CancellationToken cancellation)
    {
        if (Decide(attempt, found, ownServerResponds) != JoinDecision.Skip)
        {
            JoinReport report = await JoinAsync(attempt, [found.Address], cancellation);
            attempt.Joined += report.Joined;
            if (report.Failures is [{ } failure, ..]) attempt.Errors[found.Address] = failure.Reason;
        }
        else if (!found.Pool.Members.Any(RememberedCluster.IsLiveServer))
        {
            attempt.Errors[found.Address] = "the address leads to no live server";
        }
        else
        {
            string id = RememberedId is { Length: > 0 } cluster ? $" '{cluster}'" : "";
            string fix = attempt.Source == JoinSource.List && HasUnconfirmedList ? "; restart this agent to move it there" : "";
            string reason = $"the address belongs to another cluster: no member is a live server of this agent's cluster{id}{fix}";
            (attempt.Errors[found.Address], attempt.HasMetOtherCluster) = (reason, true);
            logger.AddressSkipped(found.Address.Address, reason);
        }
    }

    /// <summary>An agent that has found a server must stay unknown to a pool that its admission rejects.</summary>
    private Task<JoinReport> JoinAsync(Attempt attempt, IReadOnlyList<JoinAddress> addresses, CancellationToken cancellation)
    {
        bool pullsFirst = !IsStarting;
        JoinAddress[] targets = [.. addresses.Select(address => address with { PullsFirst = address.PullsFirst || pullsFirst })];
        // The first rejoin delivers the user events that the agent has missed.
        return lan.JoinAsync(targets, ignoreOld: !attempt.IsFirst).WaitAsync(cancellation);
    }

    private sealed record Inspection(JoinAddress Address, PoolListing Pool);

    /// <summary>The progress of one pass over some addresses.</summary>
    private sealed class Attempt(JoinSource source)
    {
        public JoinSource Source => source;

        /// <summary>Whether this is the pass over the Serf snapshot at the start.</summary>
        public bool IsFirst { get; init; }

        /// <summary>The concurrent rejoin through the agent's servers, if this pass tries another member.</summary>
        public Task<bool>? ThroughServers { get; init; }

        public int Joined { get; set; }

        public bool HasMetOtherCluster { get; set; }

        public Dictionary<JoinAddress, string> Errors { get; } = [];

        public JoinReport ToReport(IEnumerable<JoinAddress> addresses) =>
            new(Joined, [.. addresses.Where(Errors.ContainsKey).Select(address => new JoinFailure(address.Address, Errors[address]))]);
    }
}
