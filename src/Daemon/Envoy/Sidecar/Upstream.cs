using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>An upstream of a sidecar, with its parsed configuration.</summary>
/// <param name="Id">Names the upstream's listener and routes, for example <c>db?dc=dc2</c>.</param>
/// <param name="Chain">Null for a prepared query, and for a service of a cluster peer.</param>
internal sealed record Upstream(
    string Id, ProxyUpstream Registration, string Datacenter, UpstreamConfig Config, CompiledDiscoveryChain? Chain)
{
    private const string PreparedQuery = "prepared_query";

    /// <summary>Null unless the upstream names a cluster peer.</summary>
    public PeerService? Imported { get; private init; }

    /// <summary>False for an upstream that only the outbound listener of a transparent proxy serves.</summary>
    public bool HasListener => Registration.LocalBindPort != 0 || Registration.LocalBindSocketPath.Length > 0;

    /// <summary>Returns the upstreams of a sidecar, except those whose discovery chain or peer is not available.</summary>
    /// <param name="isPartial">Whether an upstream is missing because its data is still loading.</param>
    public static IReadOnlyList<Upstream> LoadAll(IMeshSnapshot snapshot, NodeService sidecar, bool isTransparent, out bool isPartial)
    {
        IReadOnlyList<ProxyUpstream> configured = sidecar.Proxy.Upstreams ?? [];
        string service = sidecar.Proxy.DestinationServiceName;

        // A redirect to a peer shares the cluster of the upstream for that service. The first cluster wins, so such upstreams come first.
        IEnumerable<ProxyUpstream> all = configured.Where(static upstream => !upstream.CentrallyConfigured)
            .OrderBy(static upstream => upstream.DestinationPeer.Length == 0);
        isPartial = false;
        if (isTransparent)
        {
            var allowed = new AllowedUpstreamsQuery(service);
            var imported = new ImportedServicesQuery();
            bool hasPeers = snapshot.Get(new IntentionsQuery(service)) is { HasPeers: true };
            isPartial = snapshot.IsLoading(allowed) || (hasPeers && snapshot.IsLoading(imported));

            // A peer's intentions are not known here, so all its services are upstreams.
            IEnumerable<PeeredServiceName> implied = (snapshot.Get(allowed) ?? []).Select(static name => PeeredServiceName.Local(name.Name))
                .Concat((hasPeers ? snapshot.Get(imported) : null) ?? []);
            all = all.Concat(FindUnregistered(snapshot, implied, configured));
        }

        List<Upstream> loaded = [];
        foreach (ProxyUpstream registration in all)
        {
            if (Load(snapshot, sidecar, registration, ref isPartial) is { } upstream) loaded.Add(upstream);
        }

        return loaded;
    }

    /// <summary>Returns the services that are not registered as upstreams, with their central settings.</summary>
    private static IEnumerable<ProxyUpstream> FindUnregistered(
        IMeshSnapshot snapshot, IEnumerable<PeeredServiceName> services, IReadOnlyList<ProxyUpstream> configured)
    {
        ILookup<(string Peer, string Name), ProxyUpstream> known = configured
            .Where(upstream => upstream.DestinationType != PreparedQuery
                && (upstream.Datacenter.Length == 0 || upstream.Datacenter == snapshot.Agent.Datacenter))
            .ToLookup(static upstream => (upstream.DestinationPeer.ToLowerInvariant(), upstream.DestinationName));
        ProxyUpstream defaults = known[("", ConfigEntryKinds.Wildcard)].FirstOrDefault() ?? new ProxyUpstream();
        return from service in services
               let same = known[(service.Peer, service.ServiceName.Name)]
               where same.All(static upstream => upstream.CentrallyConfigured)
               select same.FirstOrDefault() ?? defaults with { DestinationName = service.ServiceName.Name, DestinationPeer = service.Peer };
    }

    private static Upstream? Load(IMeshSnapshot snapshot, NodeService sidecar, ProxyUpstream upstream, ref bool isPartial)
    {
        string id = upstream.DestinationName + (upstream.DestinationPeer.Length > 0 ? $"?peer={upstream.DestinationPeer}"
            : upstream.Datacenter.Length > 0 ? $"?dc={upstream.Datacenter}" : "");
        void Warn(string message) => snapshot.Warn($"proxy {sidecar.Id}: upstream {id}: {message}");
        if (upstream is { DestinationType: PreparedQuery, DestinationPeer.Length: > 0 })
        {
            Warn("ignoring the upstream, because a prepared query cannot be run in a peer");
            return null;
        }

        if (upstream is { DestinationType: not PreparedQuery, DestinationNamespace: not ("" or Intention.DefaultNamespace) })
        {
            Warn($"ignoring the service in the namespace {upstream.DestinationNamespace}; namespaces are not supported");
            return null;
        }

        string datacenter = upstream.Datacenter.Length > 0 ? upstream.Datacenter : snapshot.Agent.Datacenter;
        UpstreamConfig config = UpstreamConfigs.Read(new OpaqueConfig(upstream.Config, Warn, "Config"));
        if (upstream.DestinationType == PreparedQuery) return new Upstream($"{PreparedQuery}:{id}", upstream, datacenter, config, null);

        MeshGatewayConfig gateway = upstream.MeshGateway.Mode.Length > 0 ? upstream.MeshGateway : sidecar.Proxy.MeshGateway;
        if (upstream.DestinationPeer.Length > 0)
        {
            if (PeerService.Load(snapshot, upstream.DestinationName, upstream.DestinationPeer, out bool isLoading) is { } imported)
                return new Upstream(id, upstream with { MeshGateway = gateway }, datacenter, config, Chain: null) { Imported = imported };
            if (isLoading) isPartial = true;
            else Warn("ignoring the upstream, because its peer has no valid trust bundle; establish the peering");
            return null;
        }

        var query = new ChainQuery(
            upstream.DestinationName, datacenter, config.Protocol, config.ConnectTimeoutMs * GoDuration.Millisecond, gateway.Mode);
        if (PeerService.LoadChain(snapshot, query) is { } chain)
        {
            if (!chain.Targets.All(static pair => pair.Value.IsUntrusted())) return new Upstream(id, upstream, datacenter, config, chain);
            Warn("ignoring the upstream, because it redirects to a peer that has no valid trust bundle; establish the peering");
            return null;
        }

        if (snapshot.IsRejected(query)) Warn("ignoring the upstream, because its discovery chain is invalid or the token cannot read it");
        else isPartial = true;
        return null;
    }
}
