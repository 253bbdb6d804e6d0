using System.Globalization;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>
/// The delta xDS protocol for one stream, without I/O or a clock. It orders responses so that the client never routes to a cluster that it
/// does not have: clusters, endpoints, listeners, routes, and then the removal of clusters and endpoints.
/// </summary>
internal sealed class DeltaCore
{
    private readonly DeltaSubscription _clusters = new(ResourceType.Cluster);
    private readonly DeltaSubscription _endpoints = new(ResourceType.Endpoints);
    private readonly DeltaSubscription _listeners = new(ResourceType.Listener);
    private readonly DeltaSubscription _routes = new(ResourceType.Route);
    private ProxyResources? _resources;
    private ulong _nonce;

    /// <summary>The responses that the client has neither acknowledged nor rejected.</summary>
    public IEnumerable<DeltaResponse> InFlight =>
        new[] { _clusters.InFlight, _endpoints.InFlight, _listeners.InFlight, _routes.InFlight }.OfType<DeltaResponse>();

    /// <summary>Sets the resources that the client should have.</summary>
    public void Update(ProxyResources resources)
    {
        if (ReferenceEquals(resources, _resources)) return;
        _resources = resources;
        _clusters.Update(resources.Clusters);
        _endpoints.Update(_clusters.InFlight is { } sent ? RetainEndpoints(sent, resources.Endpoints) : resources.Endpoints);
        _listeners.Update(resources.Listeners);
        _routes.Update(resources.Routes);
    }

    /// <inheritdoc cref="DeltaSubscription.Receive"/>
    /// <remarks>A request for an unknown type is ignored.</remarks>
    public bool Receive(DeltaRequest request, bool isEnvoy)
    {
        bool hadClustersInFlight = _clusters.InFlight is not null;
        bool isExpected = Find(request.Type)?.Receive(request, isEnvoy) ?? true;
        if (hadClustersInFlight && _clusters.InFlight is null && _endpoints.Resources != _resources!.Endpoints)
            _endpoints.Update(_resources.Endpoints);
        return isExpected;
    }

    /// <summary>Returns the next response and records it as sent. Null if nothing is due.</summary>
    public DeltaResponse? Next()
    {
        if (_resources is null) return null;
        // Envoy acknowledges a cluster only once it has the endpoints, so they do not wait for that. Routes likewise.
        if ((Send(_clusters, upserts: true, removals: false) ?? Send(_endpoints, upserts: true, removals: false)) is { } backends)
            return backends;
        // Changes to existing endpoints do not delay listeners, which carry the intentions.
        if (_clusters.InFlight is not null || _endpoints.IsMissingResources) return null;
        if ((Send(_listeners, upserts: true, removals: true) ?? Send(_routes, upserts: true, removals: true)) is { } routing)
            return routing;
        if (_listeners.InFlight is not null || _routes.InFlight is not null) return null;
        return Send(_clusters, upserts: false, removals: true) ?? Send(_endpoints, upserts: false, removals: true)
            ?? Retry(_clusters) ?? Retry(_endpoints) ?? Retry(_listeners) ?? Retry(_routes);
    }

    /// <summary>
    /// Adds the endpoints of clusters in flight that the new snapshot no longer has. Without them, Envoy would not acknowledge those
    /// clusters until its fetch timeout, and the listeners would wait as long.
    /// </summary>
    private ResourceSet RetainEndpoints(DeltaResponse clusters, ResourceSet endpoints)
    {
        HashSet<string> awaited = [.. clusters.Resources.SelectMany(static cluster => cluster.Children)];
        return new ResourceSet(endpoints.Items.Concat(_endpoints.Resources.Items.Where(previous => awaited.Contains(previous.Name))));
    }

    private DeltaSubscription? Find(ResourceType? type) =>
        type == ResourceType.Cluster ? _clusters : type == ResourceType.Endpoints ? _endpoints
        : type == ResourceType.Listener ? _listeners : type == ResourceType.Route ? _routes : null;

    private DeltaResponse? Send(DeltaSubscription subscription, bool upserts, bool removals) =>
        subscription.FindChanges(upserts, removals) is { } changes ? Send(subscription, changes) : null;

    private DeltaResponse? Retry(DeltaSubscription subscription) =>
        subscription.FindRetry() is { } changes ? Send(subscription, changes) : null;

    private DeltaResponse Send(DeltaSubscription subscription, DeltaChanges changes)
    {
        string nonce = (++_nonce).ToString("x8", CultureInfo.InvariantCulture);
        var response = new DeltaResponse(subscription.Type, nonce, changes.Resources, changes.Removed);
        subscription.Send(response);

        // Envoy does not use a new version of a cluster or listener until it receives its endpoints or routes again.
        DeltaSubscription? children = subscription == _clusters ? _endpoints : subscription == _listeners ? _routes : null;
        if (children is null) return response;
        foreach (string name in changes.Resources.SelectMany(static resource => resource.Children)) children.Forget(name);
        return response;
    }
}
