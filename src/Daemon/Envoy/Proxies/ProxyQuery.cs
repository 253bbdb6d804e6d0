using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Gateways;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Sidecar;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Proxies;

/// <summary>
/// All resources of a proxy or gateway that is registered with this agent. It is computed for every endpoint change, so it only collects
/// resources that other queries have encoded.
/// </summary>
/// <param name="LacksCertificates">Selects only the resources that need no leaf certificate; see <see cref="PendingCertificates"/>.</param>
internal sealed record ProxyQuery(string ProxyId, EnvoyVersion Version, bool LacksCertificates = false) : DerivedQuery<ProxyResources>
{
    public override ProxyResources? Compute(IMeshSnapshot snapshot)
    {
        if (Read(snapshot, new ProxyLayoutQuery(ProxyId, Version)) is not { } layout) return null;

        string routeName = PublicListener.Name;
        while (layout.Routes.Items.Any(routes => routes.Name == routeName)) routeName += "_";
        if (Read(snapshot, new DynamicResourcesQuery(ProxyId, Version, routeName)) is not { } dynamicResources) return null;

        // An assignment is left out until it has been loaded, so that it does not hold back the other resources.
        var endpoints = new ResourceSet(layout.Assignments.Select(snapshot.Get).OfType<XdsResource>());
        var resources = new ProxyResources(layout.Clusters, endpoints, layout.Listeners, layout.Routes)
        {
            Dynamic = dynamicResources,
            Secrets = layout.Secrets,
            IsPartial = layout.IsPartial,
        };
        return LacksCertificates ? PendingCertificates.Withhold(resources) : resources;
    }

    private T? Read<T>(IMeshSnapshot snapshot, DerivedQuery<T> query)
        where T : class => snapshot.Get(LacksCertificates ? new WithPendingCertificates<T>(query) : query);

    private sealed record WithPendingCertificates<T>(DerivedQuery<T> Query) : DerivedQuery<T>
        where T : class
    {
        public override T? Compute(IMeshSnapshot snapshot) => Query.Compute(new PendingCertificates(snapshot));
    }
}

/// <summary>The clusters, listeners and routes of a proxy or gateway.</summary>
internal sealed record ProxyLayoutQuery(string ProxyId, EnvoyVersion Version) : DerivedQuery<ProxyLayout>
{
    public override ProxyLayout? Compute(IMeshSnapshot snapshot) => snapshot.Get(new LocalProxyQuery(ProxyId)) switch
    {
        null => null,
        { Kind: ServiceKinds.ConnectProxy } sidecar => SidecarResources.Generate(snapshot, sidecar, Version),
        { } gateway => GatewayResources.Generate(snapshot, gateway, Version),
    };
}
