using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>
/// Publishes service events to subscribers. All subscribers of the same topic, service and peer share one <see cref="ServiceEvents"/>,
/// which exists as long as it has subscribers. Thread safe.
/// </summary>
internal sealed class EventPublisher(StateStore store, ILogger? logger = null) : SharedQueries<EventTopic, ServiceEvents>
{
    private readonly ILogger _logger = logger ?? NullLogger.Instance;

    /// <summary>Whether <see cref="CheckCredentials"/> applies to all subscribers.</summary>
    public bool HidesCredentials { get; init; }

    /// <summary>The number of services that have subscribers.</summary>
    public int Services => Count;

    /// <summary>The number of subscriptions whose starting position is fixed.</summary>
    public int Subscribers => Queries.Sum(static events => events.Subscribers);

    /// <param name="index">The index of the last event that the subscriber received, or 0.</param>
    /// <param name="peer">The cluster peer that the service is imported from; empty for a local service.</param>
    public EventSubscription Subscribe(SubscriptionTopic topic, string service, ulong index, string peer)
    {
        var key = new EventTopic(topic, service.ToLowerInvariant(), peer.ToLowerInvariant());
        ServiceEvents events;
        lock (Gate)
        {
            events = Find(key, caller: null) ?? Add(new ServiceEvents(this, store, key, _logger), caller: null);
            events.Holders++;
        }

        return events.Subscribe(index);
    }

    /// <summary>Releases one subscriber's reference, and ends the event source when no references remain.</summary>
    public void Release(ServiceEvents events)
    {
        lock (Gate)
        {
            if (--events.Holders == 0) events.End();
        }
    }
}
