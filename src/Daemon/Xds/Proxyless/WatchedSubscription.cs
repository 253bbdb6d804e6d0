using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Watches;

namespace Consul.Fast.Daemon.Xds.Proxyless;

/// <summary>Watches the resources that one stream has requested of one type. Not thread safe.</summary>
internal sealed class WatchedSubscription(ResourceType type, MeshWatcher watcher, Action changed) : IDisposable
{
    private readonly Dictionary<string, MeshWatch<ProxylessResource>> _watches = [];

    public ResourceType Type => type;

    public Subscription State { get; } = new(type);

    /// <exception cref="AdsException">The names exceed a limit.</exception>
    public void ReplaceNames(DiscoveryRequest request)
    {
        if (State.TryReplaceNames(request.Names, hasVersion: request.Version.Length > 0)) return;
        throw new AdsException(
            GrpcCode.ResourceExhausted,
            $"a stream may request at most {Subscription.MaxNames} resources per type, "
                + $"whose names have at most {Subscription.MaxCharacters} characters in total");
    }

    /// <summary>Watches exactly the requested names.</summary>
    /// <param name="token">The same for every call.</param>
    /// <exception cref="AdsException">A resource cannot be generated.</exception>
    public void UpdateWatches(string token)
    {
        foreach (string name in State.Names)
        {
            if (!_watches.ContainsKey(name)) _watches[name] = watcher.Watch(new ProxylessQuery(type, name), token, changed);
        }

        foreach ((string name, MeshWatch<ProxylessResource> watch) in _watches)
        {
            if (!State.Names.Contains(name))
            {
                _watches.Remove(name);
                watch.Dispose();
            }
            else if (watch.Error is { } error)
            {
                throw new AdsException(GrpcCode.Unavailable, $"failed to generate the resource {name}: {error}");
            }
        }
    }

    /// <summary>Returns the current resource for a watched name, or null if it is not loaded.</summary>
    public ProxylessResource? Read(string name) => _watches[name].Value;

    public void Dispose()
    {
        foreach (MeshWatch<ProxylessResource> watch in _watches.Values) watch.Dispose();
    }
}
