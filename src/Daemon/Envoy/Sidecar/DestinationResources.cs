using System.Globalization;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>Generates the clusters, routes and filters with which a transparent proxy reaches destinations.</summary>
internal sealed class DestinationResources(ProxyLayoutBuilder layout, ProxyContext proxy, IssuedCert leaf, OutboundListener outbound)
{
    /// <summary>Returns the addresses of the destinations that the intentions allow the service to connect to.</summary>
    /// <param name="isPartial">Becomes true if a destination is missing because its data is still loading.</param>
    public static IReadOnlyList<(DestinationAddress Address, string Protocol)> Load(ProxyContext proxy, ref bool isPartial)
    {
        var allowed = new AllowedDestinationsQuery(proxy.Service.Proxy.DestinationServiceName);
        isPartial |= proxy.Snapshot.IsLoading(allowed);
        List<(DestinationAddress, string)> loaded = [];
        foreach (ServiceName service in proxy.Snapshot.Get(allowed) ?? [])
        {
            var query = new CentralConfigQuery(service.Name);
            isPartial |= proxy.Snapshot.IsLoading(query);
            if (proxy.Snapshot.Get(query) is not { } settings) continue;
            string protocol = AppProtocols.Read(proxy, service.Name, settings);
            loaded.AddRange(DestinationAddress.FindAll(proxy, service.Name, settings.Destination).Select(address => (address, protocol)));
        }

        return loaded;
    }

    public void AddAll(IEnumerable<(DestinationAddress Address, string Protocol)> destinations)
    {
        HashSet<(string Host, long Port)> taken = [];
        List<(DestinationAddress Address, string Protocol)> http = [];
        foreach ((DestinationAddress address, string protocol) in destinations)
        {
            if (!taken.Add((address.Host, address.Port)))
            {
                proxy.Warn($"ignoring the address {address.Host} of {address.Service}, because another destination has it on that port");
                continue;
            }

            AddCluster(address, protocol);
            if (AppProtocols.IsHttp(protocol)) http.Add((address, protocol));
            else outbound.AddDestination(address.Port, address.Host, Listeners.TcpProxy($"upstream.{address.Sni}", address.Sni));
        }

        foreach (var port in http.GroupBy(static destination => destination.Address.Port))
        {
            // Every connection manager accepts HTTP/1.1 and HTTP/2, so one serves all the protocols of a port.
            string protocol = port.Select(static destination => destination.Protocol).Distinct().ToArray() is [var only]
                ? only : AppProtocols.Http2;
            string name = DestinationAddress.CreateName(proxy, port.Key.ToString(CultureInfo.InvariantCulture), "~http");
            layout.AddRoutes(Routes.Configuration(proxy, name, port.Select(static destination => CreateVirtualHost(destination.Address))));
            JsonObject manager = ConnectionManagers.WithRds(proxy, $"upstream.{name}", protocol, name).WithTracing(proxy);
            outbound.AddDestination(port.Key, host: "", manager);
        }
    }

    private static JsonObject CreateVirtualHost(DestinationAddress address)
    {
        string host = address.Host.Contains(':', StringComparison.Ordinal) ? $"[{address.Host}]" : address.Host;
        JsonObject route = Routes.Route(new JsonObject { ["cluster"] = address.Sni });

        // Clients include the port in the Host header unless it is the default port.
        return Routes.VirtualHost(address.Sni, new JsonArray(route), [host, $"{host}:{address.Port}"]);
    }

    private void AddCluster(DestinationAddress address, string protocol)
    {
        JsonObject cluster = Clusters.Upstream(proxy, address.Sni, protocol);
        var identity = new SpiffeService(proxy.Roots.TrustDomain, proxy.Datacenter, address.Service);
        cluster["transport_socket"] = TlsContexts.MeshUpstream(proxy, leaf, address.Sni, [identity.ToString()]);
        layout.AddCluster(cluster, new DestinationAssignmentQuery(address.Sni, address.Service));
    }
}

/// <summary>The assignment with the terminating gateways that link a destination.</summary>
internal sealed record DestinationAssignmentQuery(string Cluster, string Service) : DerivedQuery<XdsResource>
{
    public override XdsResource? Compute(IMeshSnapshot snapshot) => snapshot.Get(new DestinationGatewaysQuery(Service)) is { } gateways
        ? Assignments.Create(snapshot, Cluster, LbEndpoint.From(gateways, snapshot.Agent.Datacenter)) : null;
}
