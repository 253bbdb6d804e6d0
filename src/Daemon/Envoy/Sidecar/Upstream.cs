using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>An upstream of a sidecar, with its parsed configuration.</summary>
/// <param name="Id">Names the upstream's listener and routes, for example <c>db?dc=dc2</c>.</param>
/// <param name="Chain">Null for a prepared query.</param>
internal sealed record Upstream(
    string Id, ProxyUpstream Registration, string Datacenter, UpstreamConfig Config, CompiledDiscoveryChain? Chain)
{
    private const string PreparedQuery = "prepared_query";

    /// <summary>False for an upstream that only the outbound listener of a transparent proxy serves.</summary>
    public bool HasListener => Registration.LocalBindPort != 0 || Registration.LocalBindSocketPath.Length > 0;

    /// <summary>Returns the upstreams of a sidecar, except those whose discovery chain is not available.</summary>
    /// <param name="isPartial">Whether an upstream is missing because its data is still loading.</param>
    public static IReadOnlyList<Upstream> LoadAll(IMeshSnapshot snapshot, NodeService sidecar, bool isTransparent, out bool isPartial)
    {
        IReadOnlyList<ProxyUpstream> configured = sidecar.Proxy.Upstreams ?? [];
        IEnumerable<ProxyUpstream> all = configured.Where(static upstream => !upstream.CentrallyConfigured);
        if (isTransparent) all = all.Concat(FindAllowed(snapshot, sidecar.Proxy.DestinationServiceName, configured));
        isPartial = isTransparent && snapshot.IsLoading(new AllowedUpstreamsQuery(sidecar.Proxy.DestinationServiceName));
        List<Upstream> loaded = [];
        foreach (ProxyUpstream registration in all)
        {
            if (Load(snapshot, sidecar, registration, ref isPartial) is { } upstream) loaded.Add(upstream);
        }

        return loaded;
    }

    /// <summary>Returns the services that the intentions allow and that are not registered, with their central settings.</summary>
    private static IEnumerable<ProxyUpstream> FindAllowed(IMeshSnapshot snapshot, string service, IReadOnlyList<ProxyUpstream> configured)
    {
        ILookup<string, ProxyUpstream> local = configured
            .Where(upstream => upstream is { DestinationType: not PreparedQuery, DestinationPeer: "" }
                && (upstream.Datacenter.Length == 0 || upstream.Datacenter == snapshot.Agent.Datacenter))
            .ToLookup(static upstream => upstream.DestinationName);
        ProxyUpstream defaults = local[ConfigEntryKinds.Wildcard].FirstOrDefault() ?? new ProxyUpstream();
        return from allowed in snapshot.Get(new AllowedUpstreamsQuery(service)) ?? []
               where local[allowed.Name].All(static upstream => upstream.CentrallyConfigured)
               select local[allowed.Name].FirstOrDefault() ?? defaults with { DestinationName = allowed.Name };
    }

    private static Upstream? Load(IMeshSnapshot snapshot, NodeService sidecar, ProxyUpstream upstream, ref bool isPartial)
    {
        string id = upstream.Datacenter.Length > 0 ? $"{upstream.DestinationName}?dc={upstream.Datacenter}" : upstream.DestinationName;
        void Warn(string message) => snapshot.Warn($"proxy {sidecar.Id}: upstream {id}: {message}");
        if (upstream.DestinationPeer.Length > 0)
        {
            Warn($"ignoring the service of the peer {upstream.DestinationPeer}; cluster peering is not supported");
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
        var query = new ChainQuery(
            upstream.DestinationName, datacenter, config.Protocol, config.ConnectTimeoutMs * GoDuration.Millisecond, gateway.Mode);
        if (snapshot.Get(query) is { } chain) return new Upstream(id, upstream, datacenter, config, chain);
        if (snapshot.IsRejected(query)) Warn("ignoring the upstream, because its discovery chain is invalid or the token cannot read it");
        else isPartial = true;
        return null;
    }
}
