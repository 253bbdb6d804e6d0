using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Jwt;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>Generates the resources of a <c>connect-proxy</c>.</summary>
internal static class SidecarResources
{
    /// <returns>Null until the certificates, the intentions, their JWT providers and the mesh config entry have been loaded.</returns>
    public static ProxyLayout? Generate(IMeshSnapshot snapshot, NodeService service, EnvoyVersion version)
    {
        ServiceProxy settings = service.Proxy;
        bool isTransparent = settings.Mode == "transparent";
        var proxy = ProxyContext.Load(snapshot, service, version);
        IssuedCert? leaf = snapshot.Get(new LeafQuery(settings.DestinationServiceName));
        var access = InboundAccess.Load(snapshot, settings.DestinationServiceName);
        IReadOnlyList<ExposePath>? checks =
            settings.Expose.Checks ? snapshot.Get(new ExposedChecksQuery(settings.DestinationServiceId)) : [];
        IReadOnlyList<Upstream> upstreams = Upstream.LoadAll(snapshot, service, isTransparent, out bool isPartial);
        var destinations = isTransparent && proxy is not null ? DestinationResources.Load(proxy, ref isPartial) : [];
        if (access is null || JwtProviders.AreLoading(snapshot, access.Intentions) || proxy is null || leaf is null) return null;

        var layout = new ProxyLayoutBuilder();
        var inbound = new InboundResources(layout, proxy);
        (bool blocksInbound, bool blocksOutbound) = UnsupportedSettings.Check(proxy);
        inbound.AddLocalCluster();
        if (!blocksInbound) inbound.AddPublicListener(leaf, access);
        foreach (ExposePath path in (settings.Expose.Paths ?? []).Concat(checks ?? [])) inbound.AddExposedPath(path);
        if (blocksOutbound) return layout.Build();

        // A partial layout removes nothing, but a blocked public listener must be removed.
        layout.IsPartial = isPartial && !blocksInbound;
        OutboundListener? outbound = isTransparent ? new OutboundListener(proxy, leaf) : null;
        foreach (Upstream upstream in upstreams)
        {
            // An invalid upstream must not stop updates of certificates, intentions and the other upstreams.
            try
            {
                layout.AddAll(new UpstreamResources(proxy, leaf, upstream).Generate(outbound));
            }
            catch (ResourceException ex)
            {
                proxy.Warn($"ignoring upstream {upstream.Id}: {ex.Message}");
            }
        }

        if (outbound is not null) new DestinationResources(layout, proxy, leaf, outbound).AddAll(destinations);

        // An outbound listener that lacks an upstream would replace the complete one, and close that upstream's connections.
        if (!isPartial) outbound?.AddTo(layout);
        return layout.Build();
    }
}
