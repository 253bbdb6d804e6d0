using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Consul.Fast.Extensions;

/// <param name="Tag">Null selects all instances.</param>
internal sealed record ServiceQuery(string Name, string? Tag);

/// <summary>
/// Holds one watch for each service. Service discovery disposes a provider after seconds without a request, but its watch must continue:
/// the last result has to outlast an outage, and YARP keeps only the change token. An unused watch ends when its slot is needed.
/// </summary>
internal sealed class ServiceWatchCache(AgentClient agent, IOptions<ConsulDiscoveryOptions> options, ILoggerFactory loggers) : IDisposable
{
    private readonly Dictionary<ServiceQuery, Slot> _slots = [];
    private readonly ILogger _logger = loggers.CreateLogger("Consul.Fast.Extensions.Discovery");
    private long _releases;
    private bool _isDisposed;

    public ServiceWatch Acquire(ServiceQuery query)
    {
        ServiceWatch? evicted = null;
        Slot? slot;
        lock (_slots)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (!_slots.TryGetValue(query, out slot))
            {
                if (_slots.Count >= options.Value.MaxServices) evicted = RemoveLeastRecentlyUsed(query);
                _slots[query] = slot = new Slot(new ServiceWatch(agent, query, options.Value, _logger));
                slot.Watch.Start();
            }

            slot.Users++;
        }

        evicted?.Evict();
        return slot.Watch;
    }

    public void Release(ServiceQuery query)
    {
        lock (_slots)
        {
            Slot slot = _slots[query];
            (slot.Users, slot.LastRelease) = (slot.Users - 1, ++_releases);
        }
    }

    public void Dispose()
    {
        lock (_slots) _isDisposed = true;
        foreach (Slot slot in _slots.Values) slot.Watch.Dispose();
    }

    private ServiceWatch RemoveLeastRecentlyUsed(ServiceQuery requested)
    {
        (ServiceQuery query, Slot slot) = _slots.MinBy(static pair => (pair.Value.Users, pair.Value.LastRelease));
        if (slot.Users > 0)
        {
            throw new InvalidOperationException(
                $"Cannot follow the service \"{requested.Name}\": {_slots.Count} are in use. Raise ConsulDiscoveryOptions.MaxServices.");
        }

        _slots.Remove(query);
        return slot.Watch;
    }

    private sealed class Slot(ServiceWatch watch)
    {
        public ServiceWatch Watch => watch;

        public int Users { get; set; }

        public long LastRelease { get; set; }
    }
}
