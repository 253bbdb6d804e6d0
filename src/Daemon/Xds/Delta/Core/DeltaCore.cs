using System.Globalization;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>
/// The delta xDS protocol for one stream, without I/O or a clock. It orders responses so that the client never routes to a cluster that it
/// does not have: clusters, endpoints, listeners, routes, and then the removal of clusters and endpoints. Certificates and
/// intentions do not wait for that order.
/// </summary>
internal sealed class DeltaCore
{
    private readonly DeltaSubscription _clusters = new(ResourceType.Cluster);
    private readonly DeltaSubscription _endpoints = new(ResourceType.Endpoints);
    private readonly DeltaSubscription _listeners = new(ResourceType.Listener);
    private readonly DeltaSubscription _routes = new(ResourceType.Route);

    // Envoy discards a whole response for one invalid resource, so each secret has its own responses.
    private readonly DeltaSubscription _roots = new(ResourceType.Secret, trustsReportedVersions: true);
    private readonly DeltaSubscription _leaf = new(ResourceType.Secret, trustsReportedVersions: true);
    private readonly CertificateRetries _certificates = new();
    private readonly IntentionRollout _intentions = new();
    private readonly DeltaSubscription[] _subscriptions;
    private ProxyResources? _resources;
    private XdsResource? _publicListener;
    private ulong _nonce;

    /// <param name="warn">Reports what replaces a rejected listener.</param>
    public DeltaCore(Action<string> warn)
    {
        Guard = new ListenerGuard(_listeners, _intentions, _roots, warn);
        _subscriptions =
        [
            _clusters, _endpoints, _listeners, _routes, _roots, _leaf, _certificates.Subscription, _intentions.Routes, _intentions.Filters,
        ];
    }

    /// <summary>Whether the client has reported listeners from an earlier stream, and so is running.</summary>
    public bool IsResumed { get; private set; }

    public ListenerGuard Guard { get; }

    /// <summary>The responses that the client has neither acknowledged nor rejected.</summary>
    public IEnumerable<DeltaResponse> InFlight => _subscriptions.Select(static each => each.InFlight).OfType<DeltaResponse>();

    /// <summary>The number of resources whose current version the client has rejected, alone or with others.</summary>
    public int RejectedCount =>
        _subscriptions.Sum(static each => each.RejectedCount) + Guard.ReplacedCount + (_intentions.IsDenyingAll ? 1 : 0);

    /// <summary>Sets the resources that the client should have.</summary>
    public void Update(ProxyResources resources)
    {
        if (ReferenceEquals(resources, _resources)) return;
        if (resources.Dynamic != _resources?.Dynamic)
        {
            _roots.Update(resources.Dynamic.Roots is { } roots ? new ResourceSet([roots]) : ResourceSet.Empty);
            _leaf.Update(resources.Dynamic.Leaf is { } leaf ? new ResourceSet([leaf]) : ResourceSet.Empty);
            _intentions.Update(resources.Dynamic.Intentions);
        }

        _resources = resources;
        _certificates.Update(resources.Secrets);
        _clusters.Update(_listeners.IsRequested ? resources.Clusters : RetainEdsClusters(resources.Clusters));
        _endpoints.Update(_clusters.InFlight is { } sent ? RetainEndpoints(sent, resources.Endpoints) : resources.Endpoints);
        UpdateListeners(resources);
        _routes.Update(resources.Routes);
    }

    /// <inheritdoc cref="DeltaSubscription.Receive"/>
    /// <remarks>A request for an unknown type is ignored.</remarks>
    public bool Receive(DeltaRequest request, bool isEnvoy)
    {
        if (request.Type is not { } type) return true;
        bool hadClustersInFlight = _clusters.InFlight is not null, wasStarting = !_listeners.IsRequested, isExpected = false;
        DeltaResponse? listeners = _listeners.InFlight;
        IsResumed |= type == ResourceType.Listener && request.InitialVersions.Count > 0;
        _intentions.Receive(request);
        _certificates.Receive(request);
        foreach (DeltaSubscription subscription in _subscriptions)
        {
            if (subscription.Type == type) isExpected |= subscription.Receive(request, isEnvoy);
        }

        if (wasStarting && _listeners.IsRequested) Guard.Begin(request);
        if (listeners is not null && _listeners.InFlight is null) Guard.Complete(listeners, request.Error);
        if (_resources is null) return isExpected;
        if (wasStarting && _listeners.IsRequested && !_clusters.Resources.Equals(_resources.Clusters))
            _clusters.Update(_resources.Clusters);
        if (hadClustersInFlight && _clusters.InFlight is null && _endpoints.Resources != _resources.Endpoints)
            _endpoints.Update(_resources.Endpoints);
        if (_intentions.Listener != _publicListener) UpdateListeners(_resources);
        else if (type != ResourceType.Endpoints) Guard.Refresh();
        return isExpected;
    }

    /// <summary>Offers the rejected listeners and certificates again, whose files may have appeared on the host.</summary>
    public void RetryRejected()
    {
        Guard.Retry();
        _certificates.Retry();
    }

    /// <summary>Returns the next response and records it as sent. Null if nothing is due.</summary>
    public DeltaResponse? Next()
    {
        if (_resources is null) return null;
        if ((SendDynamic() ?? SendCertificate() ?? SendBackends() ?? SendProtectedListener()) is { } first) return first;
        // Changes to existing endpoints do not delay listeners.
        if (_clusters.InFlight is not null || _endpoints.IsMissingResources) return SendProtectedRoutes();
        if (SendOneListener(Guard.NeedsOwnResponse) is { } single) return single;
        bool removals = !_resources.IsPartial && !Guard.IsKeeping;
        if ((Send(_listeners, upserts: true, removals) ?? Send(_routes, upserts: true, removals)) is { } routing) return routing;
        if (_listeners.InFlight is not null || _routes.InFlight is not null) return null;
        return Send(_clusters, upserts: false, removals) ?? Send(_endpoints, upserts: false, removals)
            ?? Retry(_clusters) ?? Retry(_endpoints) ?? (Guard.IsKeeping ? null : Retry(_listeners)) ?? Retry(_routes);
    }

    private static XdsResource CreateEmptyAssignment(string cluster) =>
        XdsResource.Create(ResourceType.Endpoints, new JsonObject { ["cluster_name"] = cluster });

    private void UpdateListeners(ProxyResources resources)
    {
        ResourceSet listeners = resources.Listeners;
        _publicListener = _intentions.Listener;
        Guard.Update(_publicListener is null ? listeners : new ResourceSet(listeners.Items.Prepend(_publicListener)), resources);
    }

    /// <summary>Sends the rules and the secrets. A leaf never precedes the roots that it may depend on.</summary>
    private DeltaResponse? SendDynamic() =>
        (_intentions.Offer() is { } rules ? Send(rules, upserts: true, removals: false) : null)
        ?? Send(_roots, upserts: true, removals: false)
        ?? (_roots.HasUnsentChanges ? null : Send(_leaf, upserts: true, removals: false));

    private DeltaResponse? SendCertificate() => Send(_certificates.Subscription, _certificates.Subscription.FindOneUpsert());

    /// <summary>
    /// Envoy acknowledges clusters only once it has their endpoints. So endpoints do not wait for that, and a target that failed to load
    /// gets an empty assignment.
    /// </summary>
    private DeltaResponse? SendBackends() =>
        Send(_clusters, upserts: true, removals: false) ?? Send(_endpoints, upserts: true, removals: false)
        ?? Send(_endpoints, _endpoints.FindPlaceholders(_clusters, CreateEmptyAssignment));

    /// <summary>
    /// Updates or removes a listener that enforces intentions, without waiting for an upstream. An update has its own response, so that a
    /// rejection concerns that listener.
    /// </summary>
    private DeltaResponse? SendProtectedListener() => Send(_listeners, Guard.FindRemovals())
        ?? SendOneListener(listener => listener.IsProtected && _listeners.FindHeldVersion(listener.Name) is not null);

    private DeltaResponse? SendOneListener(Func<XdsResource, bool> select) =>
        _listeners.FindUpserts(select) is { } due ? Send(_listeners, due with { Resources = [due.Resources[0]] }) : null;

    /// <summary>Updates the routes of the listeners that enforce intentions, while an upstream holds back the others.</summary>
    private DeltaResponse? SendProtectedRoutes() => Send(_routes, _routes.FindUpserts(routes =>
        _listeners.Resources.Items.Any(listener => listener.IsProtected && listener.Children.Contains(routes.Name))));

    /// <summary>
    /// Keeps the EDS clusters that were sent from becoming another type. Envoy never finishes its start if that happens before it has
    /// requested listeners.
    /// </summary>
    private ResourceSet RetainEdsClusters(ResourceSet clusters)
    {
        HashSet<string> withoutEds = [.. from cluster in clusters.Items where cluster.Children.Count == 0 select cluster.Name];
        return new ResourceSet(_clusters.Resources.Items
            .Where(sent => sent.Children.Count > 0 && withoutEds.Contains(sent.Name) && _clusters.FindHeldVersion(sent.Name) is not null)
            .Concat(clusters.Items));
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

    private DeltaResponse? Send(DeltaSubscription subscription, bool upserts, bool removals) =>
        Send(subscription, subscription.FindChanges(upserts, removals));

    private DeltaResponse? Retry(DeltaSubscription subscription) => Send(subscription, subscription.FindRetry());

    private DeltaResponse? Send(DeltaSubscription subscription, DeltaChanges? due)
    {
        if (due is not { } changes) return null;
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
