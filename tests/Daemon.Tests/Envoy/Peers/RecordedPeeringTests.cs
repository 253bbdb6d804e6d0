using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.Envoy.Sidecar;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Peers;

/// <summary>Repeats the recorded writes of both clusters, and compares all resources of a proxy with those of Consul 1.16.</summary>
public sealed class RecordedPeeringTests
{
    private static readonly EnvoyVersion s_version = new(36);
    private static readonly Site s_east = new("east", RecordedPeering.EastDomain, "127.0.181");
    private static readonly Site s_west = new("west", RecordedPeering.WestDomain, "127.0.182");
    private static readonly string[] s_services = ["web", "db", "api", "orders"];
    private static readonly string[] s_exported = ["api", "db"];

    [Theory]
    [InlineData("west-web", "start failover ca-rotation deleted through-gateways")]
    [InlineData("west-gateway", "start ca-rotation deleted through-gateways")]
    [InlineData("east-gateway", "start ca-rotation deleted through-gateways")]
    [InlineData("east-db", "start local-intentions ca-rotation")]
    [InlineData("east-api", "start local-intentions ca-rotation")]
    public void Proxy_equals_the_recording_after_each_phase(string proxy, string phases)
    {
        foreach (string phase in phases.Split(' '))
        {
            ProxyResources actual = Generate(proxy, phase);
            foreach (ResourceType type in ResourceType.All)
            {
                Assert.Equal(
                    $"{phase}\n" + string.Join('\n', RecordedPeering.Read(proxy, phase, type, s_version).Values),
                    $"{phase}\n" + string.Join('\n', actual[type].Items.Select(resource => ProtoDecoder.Decode(type.Message, resource.Encoded))));
            }
        }
    }

    /// <summary>Consul sends these sidecars nothing when the peering is deleted.</summary>
    [Theory]
    [InlineData("east-db")]
    [InlineData("east-api")]
    public void Deleting_the_peering_removes_its_roots_and_principals(string proxy)
    {
        string listener = $"{ProtoDecoder.Decode(ResourceType.Listener.Message, Generate(proxy, "deleted").Listeners.Items.Single().Encoded)}";
        Assert.Contains("trusted_ca", listener, StringComparison.Ordinal);
        Assert.DoesNotMatch("spiffe|policies", listener);
    }

    private static ProxyResources Generate(string proxy, string phase)
    {
        (Site local, Site remote) = proxy.StartsWith(s_east.Name, StringComparison.Ordinal) ? (s_east, s_west) : (s_west, s_east);
        using var snapshot = new FakeSnapshot { TrustDomain = local.Domain };
        snapshot.Agent = snapshot.Agent with { Datacenter = local.Datacenter, IntentionsAllowByDefault = false };
        snapshot.Set(new RootsQuery(), new IndexedCARoots("", local.Domain, [new CARoot { RootCert = RecordedPeering.ReadRoots(local.Domain, phase) }]));
        snapshot.Write(RecordedPeering.ReadWrites(local.Name, "/v1/config", phase).Where(static entry => !entry.Contains("exported-services")));
        SetCatalog(snapshot, local, phase);
        if (phase != "deleted") SetPeering(snapshot, local, remote, phase);

        string service = proxy[(local.Name.Length + 1)..];
        snapshot.Set(new LocalProxyQuery(proxy), service == "gateway" ? local.Gateway : CreateSidecar(local, service));
        return snapshot.Get(new ProxyQuery(proxy, s_version))!;
    }

    private static void SetCatalog(FakeSnapshot snapshot, Site local, string phase)
    {
        snapshot.Set(new DatacentersQuery(), [local.Datacenter]);
        snapshot.Set(new ServiceNamesQuery(), [.. s_services.Select(static name => new ServiceName(name))]);
        foreach ((int index, string name) in s_services.Index())
        {
            string status = name == "orders" && RecordedPeering.HasReached(phase, "failover") ? "critical" : "passing";
            snapshot.SetInstances(name, FakeSnapshot.Instance(local.Host, 21000 + index, status, local.Datacenter));
        }

        CheckServiceNode server = FakeSnapshot.Instance(local.Host, 8300, datacenter: local.Datacenter);
        snapshot.Set(new MeshGatewaysQuery(local.Datacenter), [server with { Service = local.Gateway }]);
        snapshot.Set(
            new InstancesQuery("consul", local.Datacenter, Connect: false),
            [server with { Service = server.Service with { Meta = SortedMap<string>.Create([new("grpc_tls_port", "8503")]) } }]);
    }

    private static void SetPeering(FakeSnapshot snapshot, Site local, Site remote, string phase)
    {
        snapshot.AddPeer(remote.Name, remote.Domain, RecordedPeering.ReadRoots(remote.Domain, phase));
        foreach (string service in s_exported)
        {
            snapshot.Export(service, remote.Name);
            var meta = new PeeringServiceMeta
            {
                Sni = [$"{service}.default.default.{local.Name}.external.{remote.Domain}"],
                SpiffeId =
                [
                    $"spiffe://{remote.Domain}/ns/default/dc/{remote.Datacenter}/svc/{service}",
                    $"spiffe://{remote.Domain}/gateway/mesh/dc/{remote.Datacenter}",
                ],
                Protocol = service == "api" ? "http" : "tcp",
            };
            NodeService imported = remote.Gateway with { Connect = remote.Gateway.Connect with { PeerMeta = meta } };
            snapshot.Import(service, remote.Name, FakeSnapshot.Instance("", 0, datacenter: remote.Datacenter) with { Service = imported });
        }

        var peering = new ClusterPeering { Name = remote.Name };
        if (local == s_west)
            peering = peering with { PeerServerName = $"server.dc-east.peering.{remote.Domain}", PeerServerAddresses = ["127.0.181.3:8444"] };
        snapshot.Set(new PeeringsQuery(), [peering]);
    }

    private static NodeService CreateSidecar(Site site, string service)
    {
        JsonNode recorded = RecordedPeering.ReadWrites(site.Name, "/v1/agent/service/register", "start").Select(static body => JsonNode.Parse(body)!)
            .Single(body => (string?)body["Name"] == $"{service}-sidecar-proxy");
        return new NodeService
        {
            Kind = ServiceKinds.ConnectProxy,
            Address = site.Host,
            Port = (long)recorded["Port"]!,
            Proxy = new ServiceProxy
            {
                DestinationServiceName = service,
                LocalServiceAddress = site.Host,
                LocalServicePort = (long)recorded["Proxy"]!["LocalServicePort"]!,
                Config = SidecarFixture.Map(service == "api" ? """{"protocol":"http"}""" : "{}"),
                Upstreams =
                [
                    .. recorded["Proxy"]!["Upstreams"]!.AsArray().Select(upstream => new ProxyUpstream
                    {
                        DestinationName = $"{upstream!["DestinationName"]}",
                        DestinationPeer = $"{upstream["DestinationPeer"]}",
                        LocalBindAddress = site.Host,
                        LocalBindPort = (long)upstream["LocalBindPort"]!,
                        MeshGateway = new MeshGatewayConfig($"{upstream["MeshGateway"]?["Mode"]}"),
                    }),
                ],
            },
        };
    }

    /// <summary>One of the two clusters.</summary>
    /// <param name="Network">The first three bytes of its addresses.</param>
    private sealed record Site(string Name, string Domain, string Network)
    {
        public string Datacenter => $"dc-{Name}";

        public string Host => $"{Network}.1";

        public NodeService Gateway => new()
        {
            Kind = ServiceKinds.MeshGateway,
            Service = "gateway",
            Address = $"{Network}.2",
            Port = 8443,
            TaggedAddresses = SortedMap<ServiceAddress>.Create([new("lan", new($"{Network}.2", 8443)), new("wan", new($"{Network}.3", 8444))]),
            Proxy = new ServiceProxy
            {
                Config = SidecarFixture.Map("""{"envoy_gateway_bind_tagged_addresses":true,"envoy_gateway_no_default_bind":true}"""),
            },
        };
    }
}
