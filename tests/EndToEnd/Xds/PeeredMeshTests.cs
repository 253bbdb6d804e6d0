using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;
using static Consul.Fast.Tests.Harness.DeltaClient;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>
/// Follows the proxies of two peered clusters with default-deny ACLs as Envoy would. The exporter's proxies use a client agent, and the
/// importer's are dataplanes on its server.
/// </summary>
public sealed class PeeredMeshTests
{
    private const string Common = """
        "connect":{"enabled":true},"peering":{"enabled":true},
        "acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"root","agent":"root"}}
        """;

    private const string GatewayRules = """
        mesh = "write" service "gateway" { policy = "write" } service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }
        """;

    private readonly int _eastPort = Ports.Free();
    private readonly int _westPort = Ports.Free();

    [Fact]
    public async Task Proxies_on_both_sides_follow_a_peering_from_its_establishment_to_its_deletion()
    {
        using ServerGroup eastServers = await ServerGroup.FoundAsync(1, $$"""{{Common}},"ports":{"grpc_tls":{{Ports.Free()}}}""");
        using ServerGroup westServers = await ServerGroup.FoundAsync(1, $$"""{{Common}},"ports":{"grpc":{{_westPort}}}""");
        (Agent east, Agent west) = (eastServers.Running[0], westServers.Running[0]);
        using Agent client = ClosedCluster.Launch(
            "c1", $"-retry-join={east.LanAddress}", "-retry-interval=1s", $"-grpc-port={_eastPort}",
            """-hcl=acl { enabled = true default_policy = "deny" tokens { agent = "root" } }""");
        await Until.True(() => client.Output.Contains("Synced node info"), "the client agent has joined");

        await PutAsync(east, "config", """{"Kind":"service-defaults","Name":"api","Protocol":"http"}""");
        await PutAsync(east, "config", """{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"web","Peer":"west","Action":"allow"}]}""");
        using DeltaClient sidecar = await RegisterAsync(
            client, "api-proxy", """ "Kind":"connect-proxy","Proxy":{"DestinationServiceName":"api"} """, """service_prefix "api" { policy = "write" }""");
        using DeltaClient gateway = await RegisterAsync(client, "gateway", """ "Kind":"mesh-gateway" """, GatewayRules);
        await DataplaneCluster.RegisterAsync(
            west, "web", proxy: ""","Upstreams":[{"DestinationName":"api","DestinationPeer":"east","LocalBindPort":9191}]""");
        JsonElement identity = await PutAsync(west, "acl/token", """{"ServiceIdentities":[{"ServiceName":"web"}]}""");
        using var caller = new DeltaClient(new AdsTarget(_westPort) { Token = identity.GetProperty("SecretID").GetString()! }, "web-0")
        {
            NodeName = DataplaneCluster.Node,
            ReadAgentLog = () => west.Output.Text,
        };
        await Task.WhenAll(sidecar.FollowAsync(), gateway.FollowAsync(), caller.FollowAsync());
        Assert.DoesNotContain("spiffe", ReadAll(sidecar, Listeners), StringComparison.Ordinal);

        await PeeringSetup.EstablishAsync(east.Api, "east", west.Api, "west", "?token=root");
        await PutAsync(east, "config", """{"Kind":"exported-services","Name":"default","Services":[{"Name":"api","Consumers":[{"Peer":"west"}]}]}""");
        string eastDomain = await ReadDomainAsync(east), westDomain = await ReadDomainAsync(west);
        string sni = $"api.default.default.west.external.{eastDomain}";

        await caller.FollowAsync(() => caller[Endpoints].TryGetValue($"api.default.east.external.{eastDomain}", out DeltaResource? endpoints)
            && GetPorts(endpoints) is [8443] && ReadAll(caller, Clusters).Contains(sni) && ReadAll(caller, Listeners).Contains("http_connection_manager"));
        await sidecar.FollowAsync(() => ReadAll(sidecar, Listeners).Contains($"URI=spiffe://{westDomain.Replace(".", @"\.")}/ns/default/dc/[^/]+/svc/web"));
        await gateway.FollowAsync(() => ReadAll(gateway, Listeners).Contains(sni));
        using var leaf = X509Certificate2.CreateFromPem(ReadAll(gateway, Listeners).Replace("-----BEGIN", "\n-----BEGIN"));
        Assert.Contains($"spiffe://{eastDomain}/gateway/mesh/dc/dc1", Encoding.Latin1.GetString(leaf.RawData), StringComparison.Ordinal);

        (await west.Api.Delete("/v1/peering/east?token=root")).Expect(200);
        await caller.FollowAsync(() => caller[Listeners].Count == 1 && caller[Clusters].Count == 1);
        await sidecar.FollowAsync(() => !ReadAll(sidecar, Listeners).Contains("spiffe"));
        await gateway.FollowAsync(() => !(ReadAll(gateway, Listeners) + ReadAll(gateway, Clusters)).Contains("exported~") && !ReadAll(gateway, Listeners).Contains(sni));
    }

    private static string ReadAll(DeltaClient envoy, string type) =>
        string.Concat(envoy[type].Values.Select(static resource => Encoding.Latin1.GetString(resource.Encoded)));

    private static async Task<string> ReadDomainAsync(Agent server) =>
        (await server.Api.Get("/v1/connect/ca/roots")).Json.GetProperty("TrustDomain").GetString()!;

    private static async Task<JsonElement> PutAsync(Agent agent, string path, string body) =>
        (await agent.Api.Put($"/v1/{path}?token=root", body)).Expect(200).Json;

    /// <summary>Registers a proxy with a token that has these rules, and connects as that proxy.</summary>
    private async Task<DeltaClient> RegisterAsync(Agent client, string name, string fields, string rules)
    {
        await PutAsync(client, "acl/policy", JsonSerializer.Serialize(new { Name = name, Rules = rules }));
        string token = (await PutAsync(client, "acl/token", $$"""{"Policies":[{"Name":"{{name}}"}]}""")).GetProperty("SecretID").GetString()!;
        (await client.Api.Put($"/v1/agent/service/register?token={token}", $$"""{"Name":"{{name}}","Port":8443,{{fields}} }""")).Expect(200);
        return new DeltaClient(new AdsTarget(_eastPort) { Token = token }, name) { ReadAgentLog = () => client.Output.Text };
    }
}
