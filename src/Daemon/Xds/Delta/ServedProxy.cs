using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Xds.Delta;

/// <summary>
/// A proxy's resources, with the registration that they belong to. If the ID is registered again for another service, the new resources are
/// therefore never authorized by the old registration.
/// </summary>
/// <param name="Resources">Null if there is an <paramref name="Error"/>.</param>
/// <param name="Access">What the intentions of a sidecar allow, even if there is an error. Null for a gateway.</param>
internal sealed record ServedProxy(NodeService Registration, ProxyResources? Resources, string? Error, AccessSummary? Access);

internal sealed record ServedProxyQuery(string ProxyId, EnvoyVersion Version, bool LacksCertificates = false) : DerivedQuery<ServedProxy>
{
    public override ServedProxy? Compute(IMeshSnapshot snapshot)
    {
        if (snapshot.Get(new LocalProxyQuery(ProxyId)) is not { } registration) return null;
        AccessSummary? access = snapshot.Get(new SidecarAccessQuery(ProxyId));
        try
        {
            return snapshot.Get(new ProxyQuery(ProxyId, Version, LacksCertificates)) is { } resources
                ? new(registration, resources, null, access) : null;
        }
        catch (ResourceException ex)
        {
            return new ServedProxy(registration, null, ex.Message, access);
        }
    }

    private sealed record SidecarAccessQuery(string ProxyId) : DerivedQuery<AccessSummary>
    {
        public override AccessSummary? Compute(IMeshSnapshot snapshot)
        {
            if (snapshot.Get(new LocalProxyQuery(ProxyId)) is not { Kind: ServiceKinds.ConnectProxy } sidecar) return null;
            if (InboundAccess.Load(snapshot, sidecar.Proxy.DestinationServiceName) is not { } access) return null;
            if (ProxyContext.Load(snapshot, sidecar, EnvoyVersion.Latest) is not { } proxy) return null;
            bool isHttp = AppProtocols.IsHttp(proxy.Config.Text("protocol").ToLowerInvariant());
            return new IntentionEnforcer(snapshot, access, proxy.Mesh, proxy.Version).Summarize(isHttp);
        }
    }
}
