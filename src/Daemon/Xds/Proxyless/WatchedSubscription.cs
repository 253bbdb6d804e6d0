using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Watches;

namespace Consul.Fast.Daemon.Xds.Proxyless;

/// <summary>Watches the resources that one stream has requested of one type. Not thread safe.</summary>
internal sealed class WatchedSubscription(ResourceType type, MeshWatcher watcher, Action changed) : IDisposable
{
    /// <summary>
    /// How many names are watched although the token cannot read their service. Another datacenter may allow it, and a watched name
    /// lets a client drop the endpoints that it has from an earlier stream. Further names cost no more than their text.
    /// </summary>
    internal const int DeniedWatchesMax = 16;

    private readonly Dictionary<string, MeshWatch<ProxylessResource>> _watches = [];

    /// <summary>The watched names that have been denied since they were requested.</summary>
    private readonly HashSet<string> _denied = [];
    private (ICollection<string>? Names, string? Permissions) _admitted;

    /// <summary>The resource for a name without a watch.</summary>
    private ProxylessResource? _unwatched;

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

    /// <summary>Watches the requested names that the caller may read, and no others than the requested ones.</summary>
    /// <param name="token">The same for every call.</param>
    /// <exception cref="AdsException">A resource cannot be generated.</exception>
    public void UpdateWatches(string token, ResolvedToken caller)
    {
        if (_admitted != (State.Names, caller.PermissionsVersion)) Admit(token, caller);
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

    /// <summary>Returns the current resource for a requested name, or null if it is not loaded.</summary>
    public ProxylessResource? Read(string name) =>
        _watches.TryGetValue(name, out MeshWatch<ProxylessResource>? watch) ? watch.Value : _unwatched;

    public void Dispose()
    {
        foreach (MeshWatch<ProxylessResource> watch in _watches.Values) watch.Dispose();
    }

    private void Admit(string token, ResolvedToken caller)
    {
        _admitted = (State.Names, caller.PermissionsVersion);

        // An agent that has just started may not have reached a server yet. Its clients must keep their endpoints meanwhile.
        _unwatched = caller.IsFromDownPolicy ? null : ProxylessResource.Denied;
        _denied.RemoveWhere(name => !State.Names.Contains(name) || MayRead(caller, name));
        foreach (string name in State.Names.Where(name => !_watches.ContainsKey(name)))
        {
            if (!MayRead(caller, name))
            {
                if (_denied.Count == DeniedWatchesMax) continue;
                _denied.Add(name);
            }

            _watches[name] = watcher.Watch(new ProxylessQuery(type, name), token, changed);
        }
    }

    private bool MayRead(ResolvedToken caller, string name) => new ProxylessQuery(type, name).ParseListener(watcher.Agent) is { } listener
        && caller.Authorizer.MayRead(AccessResource.Service, listener.Service);
}
