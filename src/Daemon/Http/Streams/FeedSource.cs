using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>
/// A feed's route to the servers. A feed is silent both when nothing changes and when its server is cut off from the leader, so this class
/// also checks how current that server is. Thread safe, but only one check may run at a time.
/// </summary>
/// <param name="options">Names the datacenter, the peer, the token, the consistency mode and the limit on staleness.</param>
internal sealed class FeedSource(RpcServices services, LeaderContacts contacts, QueryRequest options)
{
    /// <summary>A feed is reported as stale beyond this age. A client agent usually moves to another server earlier.</summary>
    internal static readonly TimeSpan StaleAfter = TimeSpan.FromSeconds(5);

    /// <summary>The lowest limit that an idle feed is checked against, because a healthy follower also lags between heartbeats.</summary>
    private static readonly TimeSpan s_lowestLimit = TimeSpan.FromSeconds(1);

    private readonly NodeSpecificRequest _probe = new()
    {
        Datacenter = options.Datacenter,
        AllowStale = true,
        MaxStale = !options.LimitsStaleness() ? StaleAfter : options.MaxStale > s_lowestLimit ? options.MaxStale : s_lowestLimit,
    };

    /// <summary>The server of the latest blocking query.</summary>
    private volatile ServerAffinity? _followed;

    /// <summary>Whether the previous check found lag. One check is not enough, because a slow first probe also shows lag.</summary>
    private bool _lagged;

    /// <summary>Completes a request with the feed's options and a position, and sends it.</summary>
    public ValueTask<RpcResult<TSet>> FetchAsync<TRequest, TSet>(
        ServiceMethod<TRequest, TSet> method, TRequest request, StreamPosition position, TimeSpan wait, CancellationToken cancellation)
        where TRequest : ChangesRequest
        where TSet : IChangeSet
    {
        (request.Datacenter, request.PeerName, request.Token) = (options.Datacenter, options.PeerName, options.Token);
        (request.AllowStale, request.MaxStale) = (options.AllowStale, options.MaxStale);
        (request.MinQueryIndex, request.View) = (position.Index, position.RequestView);
        (request.MaxQueryTime, request.Cancellation) = (wait, cancellation);
        if (wait != IEventFeed.NoWait) request.Affinity = _followed = new ServerAffinity();
        return ChangeFetcher.FetchAsync(services, method, request);
    }

    /// <inheritdoc cref="IEventFeed.CheckAsync"/>
    public async ValueTask<Staleness?> CheckAsync()
    {
        if (_followed is not { } followed) return null;
        LeaderContact contact = await contacts.GetAsync(followed.Server, _probe);
        // A server that knows the leader forwards a default read, so its own lag does not matter.
        bool lags = _probe.IsTooStale(contact.LastContact) && (options.AllowStale || !contact.KnownLeader);
        bool isConfirmed = lags && _lagged;
        _lagged = lags;
        return isConfirmed ? new Staleness(contact, ExceedsLimit: options.LimitsStaleness()) : null;
    }
}
