using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Watches;

namespace Consul.Fast.Daemon.Xds.Proxyless;

/// <summary>Watches the resources that one stream has requested of one type. Not thread safe.</summary>
internal sealed class WatchedSubscription(ResourceType type, MeshWatcher watcher, Action changed) : IDisposable
{
    private readonly Subscription _subscription = new(type);
    private readonly Dictionary<string, MeshWatch<ProxylessResource>> _watches = [];

    public ResourceType Type => type;

    /// <exception cref="AdsException">There are too many names.</exception>
    public void ReplaceNames(List<string> names)
    {
        if (_subscription.TryReplaceNames(names)) return;
        throw new AdsException(GrpcCode.ResourceExhausted, $"a stream may request at most {Subscription.MaxNames} resources per type");
    }

    /// <summary>Watches exactly the requested names, and returns the response that is due, if any.</summary>
    /// <param name="token">The same for every call.</param>
    /// <exception cref="AdsException">A resource cannot be generated.</exception>
    public DiscoveryResponse? TakeResponse(string token)
    {
        foreach (string name in _subscription.Names)
        {
            if (!_watches.ContainsKey(name)) _watches[name] = watcher.Watch(new ProxylessQuery(type, name), token, changed);
        }

        foreach ((string name, MeshWatch<ProxylessResource> watch) in _watches)
        {
            if (!_subscription.Names.Contains(name))
            {
                _watches.Remove(name);
                watch.Dispose();
            }
            else if (watch.Error is { } error)
            {
                throw new AdsException(GrpcCode.Unavailable, $"failed to generate the resource {name}: {error}");
            }
        }

        return _subscription.TakeResponse(name => _watches[name].Value);
    }

    public void Dispose()
    {
        foreach (MeshWatch<ProxylessResource> watch in _watches.Values) watch.Dispose();
    }
}
