using System.Collections.ObjectModel;
using System.Net;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Gossip.Node;

/// <summary>A pool's members, as the member at <paramref name="Source"/> reported them.</summary>
/// <param name="Error">Why there are no members; null if the source has responded.</param>
public sealed record PoolListing(IPEndPoint Source, IReadOnlyList<Member> Members, string? Error = null);

/// <summary>
/// The pool in the Serf snapshot of a node that stopped without leaving. It can be inspected and left before the node starts again. The
/// methods throw the exceptions of <see cref="GossipNode.StartAsync"/>.
/// </summary>
/// <param name="options">The options with which the node is about to start.</param>
public sealed class FormerPool(GossipNodeOptions options, ILogger logger)
{
    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the other members' addresses in the snapshot, by name; none if the node has left.</summary>
    public async Task<IReadOnlyDictionary<string, IPEndPoint>> ReadMembersAsync()
    {
        if (!File.Exists(options.SnapshotPath)) return ReadOnlyDictionary<string, IPEndPoint>.Empty;
        await using Snapshot snapshot = OpenSnapshot(rejoinAfterLeave: false);
        return snapshot.Previous.Where(node => node.Key != options.Name).ToDictionary(StringComparer.Ordinal);
    }

    /// <summary>Fetches the members of the pool at an address, without revealing this node. Also works after its start.</summary>
    /// <param name="cancellation">Ends the request, which then counts as failed.</param>
    public async Task<PoolListing> PullAsync(IPEndPoint source, CancellationToken cancellation)
    {
        var observer = new MergeObserver();
        // On its usual port, the node would respond to the pool's members with its new identity.
        await using GossipNode node = await GossipNode.StartAsync(
            options with { Bind = new IPEndPoint(options.Bind.Address, 0), Admission = observer, SnapshotPath = null },
            NullLogger.Instance);
        Task<JoinReport> pull = node.JoinAsync([new JoinAddress(source, PullsFirst: true)]);
        await ((Task)pull).WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (observer.Members is { } members) return new PoolListing(source, members);
        IReadOnlyList<JoinFailure> failures = pull.IsCompletedSuccessfully ? (await pull).Failures : [];
        return new PoolListing(source, [], failures is [{ } failure, ..] ? failure.Reason : "no reply");
    }

    /// <summary>Joins the pool as the member that this node was, and leaves it. Returns whether the leave was broadcast.</summary>
    /// <remarks>A member that may still run at another address is left alone, because this host could be its clone.</remarks>
    public async Task<bool> AnnounceLeaveAsync(Member former, IPEndPoint through)
    {
        ArgumentNullException.ThrowIfNull(former);
        var address = new IPEndPoint(former.Address, former.Port);
        if (!address.Equals(options.Advertise ?? options.Bind) && await MayBeRunningAsync(address)) return false;
        await using GossipNode node = await GossipNode.StartAsync(
            options with { Name = former.Name, Advertise = address, Tags = former.Tags, Admission = null, SnapshotPath = null }, logger);
        return (await node.JoinAsync([new JoinAddress(through)])).Joined > 0 && await node.LeaveAsync();
    }

    /// <summary>Records a leave in the snapshot, so that the node does not rejoin the pool.</summary>
    /// <param name="forgetsMembers">Whether that also holds with <see cref="GossipNodeOptions.RejoinAfterLeave"/>.</param>
    public async Task RecordLeaveAsync(bool forgetsMembers)
    {
        await using Snapshot snapshot = OpenSnapshot(options.RejoinAfterLeave);
        foreach ((string name, _) in forgetsMembers ? snapshot.Previous : []) snapshot.NotAlive(name);
        await snapshot.LeaveAsync();
    }

    private Snapshot OpenSnapshot(bool rejoinAfterLeave) =>
        Snapshot.Open(options.SnapshotPath!, rejoinAfterLeave, logger, options.Network.Time);

    private async Task<bool> MayBeRunningAsync(IPEndPoint address)
    {
        using var timeout = new TimeoutSource(s_pullTimeout, options.Network.Time, CancellationToken.None);
        return await PullAsync(address, timeout.Token) is { Error: null } || timeout.Token.IsCancellationRequested;
    }

    /// <summary>Records the members of a pool and rejects the merge, which ends a join before it sends the local state.</summary>
    private sealed class MergeObserver : IPoolAdmission
    {
        public IReadOnlyList<Member>? Members { get; private set; }

        public bool Admits(Member candidate) => true;

        public bool AdmitsMerge(IReadOnlyList<Member> members)
        {
            Members = members;
            return false;
        }
    }
}
