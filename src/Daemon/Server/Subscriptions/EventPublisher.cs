using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>
/// Publishes service events to subscribers. All subscribers of the same topic and service share one <see cref="ServiceEvents"/>, which
/// exists as long as it has subscribers. Thread safe.
/// </summary>
internal sealed class EventPublisher(StateStore store, ILogger? logger = null)
{
    private readonly Lock _gate = new();
    private readonly ILogger _logger = logger ?? NullLogger.Instance;
    private readonly Dictionary<EventTopic, ServiceEvents> _services = [];

    /// <summary>The number of services that have subscribers.</summary>
    public int Services
    {
        get
        {
            lock (_gate) return _services.Count;
        }
    }

    /// <param name="index">The index of the last event that the subscriber received, or 0.</param>
    public EventSubscription Subscribe(SubscriptionTopic topic, string service, ulong index)
    {
        var key = new EventTopic(topic, service.ToLowerInvariant());
        ServiceEvents? events;
        lock (_gate)
        {
            if (!_services.TryGetValue(key, out events)) _services.Add(key, events = new ServiceEvents(this, store, key, _logger));
            events.Holders++;
        }

        return events.Subscribe(index);
    }

    /// <summary>Releases one subscriber's reference, and disposes the event source when no references remain.</summary>
    public void Release(ServiceEvents events)
    {
        lock (_gate)
        {
            if (--events.Holders > 0) return;
            Remove(events);
        }

        events.Dispose();
    }

    /// <summary>Unregisters an event source, so that later subscribers get a new one.</summary>
    public void Forget(ServiceEvents events)
    {
        lock (_gate) Remove(events);
    }

    private void Remove(ServiceEvents events)
    {
        if (_services.TryGetValue(events.Topic, out ServiceEvents? present) && present == events) _services.Remove(events.Topic);
    }
}
