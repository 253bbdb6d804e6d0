using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Consul.Fast.Extensions;

/// <summary>
/// Holds one watch for each service. Service discovery disposes a provider after seconds without a request, but its watch must continue:
/// the last result has to outlast an outage, and YARP keeps only the change token. An unused watch ends when its slot is needed.
/// </summary>
internal sealed class ServiceWatchCache(AgentClient agent, IOptions<ConsulDiscoveryOptions> options, ILoggerFactory loggers) : IDisposable
{
    private readonly Dictionary<string, Slot> _slots = [];
    private readonly ConnectionBudget _budget = new(options.Value.MaxStreams);
    private long _releases;
    private bool _isDisposed;

    public ILogger Logger { get; } = loggers.CreateLogger("Consul.Fast.Extensions.Discovery");

    /// <returns>Null for a name with a dot if too many others are in use that are no services.</returns>
    public ServiceWatch? Acquire(string name)
    {
        ServiceWatch? evicted = null;
        Slot? slot;
        lock (_slots)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (!_slots.TryGetValue(name, out slot))
            {
                // The hosts that an application calls have their own slots, so that they never displace its services.
                bool isHost = ServiceWatch.IsHostName(name);
                KeyValuePair<string, Slot>[] rivals = [.. _slots.Where(pair => pair.Value.Watch.IsProbablyHost == isHost)];
                if (rivals.Length >= options.Value.MaxServices && (evicted = RemoveLeastRecentlyUsed(rivals)) is null)
                {
                    return isHost ? null : throw new InvalidOperationException(
                        $"Cannot follow the service \"{name}\": {rivals.Length} are in use. Raise ConsulDiscoveryOptions.MaxServices.");
                }

                _slots[name] = slot = new Slot(new ServiceWatch(agent, name, options.Value, _budget, Logger));
                slot.Watch.Start();
            }

            slot.Users++;
        }

        evicted?.Evict();
        return slot.Watch;
    }

    public void Release(string name)
    {
        lock (_slots)
        {
            Slot slot = _slots[name];
            (slot.Users, slot.LastRelease) = (slot.Users - 1, ++_releases);
        }
    }

    public void Dispose()
    {
        lock (_slots) _isDisposed = true;
        foreach (Slot slot in _slots.Values) slot.Watch.Dispose();
    }

    /// <returns>Null if all are in use.</returns>
    private ServiceWatch? RemoveLeastRecentlyUsed(KeyValuePair<string, Slot>[] candidates)
    {
        (string name, Slot slot) = candidates.MinBy(static pair => (pair.Value.Users, pair.Value.LastRelease));
        return slot.Users == 0 && _slots.Remove(name) ? slot.Watch : null;
    }

    private sealed class Slot(ServiceWatch watch)
    {
        public ServiceWatch Watch => watch;

        public int Users { get; set; }

        public long LastRelease { get; set; }
    }
}
