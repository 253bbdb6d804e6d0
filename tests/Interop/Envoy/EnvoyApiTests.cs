using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Tests.Envoy;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>Checks what an agent sends, and the bootstraps, against Envoy's API definitions.</summary>
public sealed class EnvoyApiTests
{
    private const string Bootstrap = "envoy.config.bootstrap.v3.Bootstrap";

    [PeerFact(NodePackages.Name)]
    public async Task Embedded_schema_is_up_to_date() => Assert.Equal(
        await RunAsync("envoy-schema.js"),
        await File.ReadAllTextAsync(Path.Combine(Checkout.Root(), "src/Daemon/Envoy/Schema/schema.txt")));

    [PeerFact(NodePackages.Name)]
    public async Task Resources_and_bootstraps_are_valid()
    {
        using MeshFixture mesh = await MeshFixture.StartAsync();
        await MeshScenario.WriteAsync(mesh.Agent.Api);
        List<ServedResource> documents = await FetchAllAsync(mesh, new EnvoyVersion(24), "before");
        await MeshScenario.WriteNewerSettingsAsync(mesh.Agent.Api);
        await Until.True(
            async () => (await MeshFixture.FetchAsync(mesh.GrpcPort, "web-proxy", new EnvoyVersion(35)))
                .Exists(static resource => resource.Decode().ToJsonString().Contains("merge_slashes", StringComparison.Ordinal)),
            "the last newer setting takes effect");
        documents.AddRange(await FetchAllAsync(mesh, new EnvoyVersion(36), "after"));
        foreach (string flags in new[] { "-proxy-id=web-proxy", "-proxy-id=stats-proxy", "-gateway=ingress -proxy-id=in" })
        {
            CommandResult run = await mesh.Agent.Run(["connect", "envoy", "-bootstrap", .. flags.Split(' ')]);
            Assert.True(run.Exit == 0, run.Error);
            documents.Add(new ServedResource(flags, Bootstrap, ProtoJson.Encode(Bootstrap, JsonNode.Parse(run.Out)!.AsObject())));
        }

        string findings = await CheckAsync(documents);
        Assert.True(findings.Length == 0, findings);
    }

    [PeerFact(NodePackages.Name)]
    public async Task Resources_of_an_API_gateway_are_valid()
    {
        using MeshFixture mesh = await MeshFixture.StartAsync();
        await ApiGatewayScenario.WriteAsync(mesh.Agent.Api);
        List<ServedResource> documents = await MeshFixture.FetchAsync(mesh.GrpcPort, "edge", new EnvoyVersion(36));
        Assert.Equal(3, documents.Count(static resource => resource.Message == ResourceType.Listener.Message));
        string findings = await CheckAsync(documents);
        Assert.True(findings.Length == 0, findings);
    }

    [PeerFact(NodePackages.Name)]
    public async Task Resources_for_cluster_peers_are_valid()
    {
        using MeshFixture acceptor = await MeshFixture.StartAsync(withPeering: true), dialer = await MeshFixture.StartAsync(withPeering: true);
        await PeeringScenario.WriteAsync(acceptor.Agent, dialer.Agent);
        string[] parts =
            ["failover-target~1", "exported~api", "exported~db", "SANITIZE_SET", "x-forwarded-client-cert", "remote_peering_servers", "gateway.example"];
        List<ServedResource> documents = [];
        await Until.True(
            async () =>
            {
                documents.Clear();
                foreach (string proxy in PeeringScenario.Proxies) documents.AddRange(await MeshFixture.FetchAsync(dialer.GrpcPort, proxy, new(35)));
                string text = string.Concat(documents.Select(static resource => resource.Decode().ToJsonString()));
                return parts.All(text.Contains);
            },
            "the proxies have every kind of resource for peers");
        string findings = await CheckAsync(documents);
        Assert.True(findings.Length == 0, findings);
    }

    [PeerFact(NodePackages.Name)]
    public async Task Check_finds_each_kind_of_defect()
    {
        const string Listener = """
            {"address": {"socket_address": {"port_value": 65536}}, "reuse_port": true, "filter_chains": [{"filters": [{"name": "a"},
              {"name": "b", "typed_config": {"@type": "x/acme.v3.B"}},
              {"name": "c", "typed_config": {"@type": "x/envoy.extensions.filters.network.rbac.v3.RBAC", "stat_prefix": "c",
               "rules": {"policies": {"p": {"permissions": [{}]}}}}}]}]}
            """;
        byte[] unknownField = [0xf8, 0x07, 1];
        byte[] encoded = [.. ProtoJson.Encode(ResourceType.Listener.Message, JsonNode.Parse(Listener)!.AsObject()), .. unknownField];
        Assert.Equal(
            """
            L: unknown field 127 with wire type 0
            L.address.socket_address.address: violates min_len 1
            L.address.socket_address.port_value: violates lte 65535
            L.filter_chains[0].filters[0]: untyped filter
            L.filter_chains[0].filters[1].typed_config: unknown type type.googleapis.com/xds.type.v3.TypedStruct
            L.filter_chains[0].filters[2].typed_config.rules.policies[p].permissions[0]: 0 fields of rule are set
            L.filter_chains[0].filters[2].typed_config.rules.policies[p].principals: violates min_items 1
            L.reuse_port: deprecated field

            """,
            await CheckAsync([new ServedResource("L", ResourceType.Listener.Message, encoded)]));
    }

    private static async Task<List<ServedResource>> FetchAllAsync(MeshFixture mesh, EnvoyVersion version, string stage)
    {
        List<ServedResource>[] proxies =
            await Task.WhenAll(MeshScenario.Proxies.Select(proxy => MeshFixture.FetchAsync(mesh.GrpcPort, proxy, version)));
        Assert.Empty(proxies.SelectMany(served => EnvoyRules.FindViolations([.. served.Select(static one => one.Decode())], version)));
        return [.. proxies.SelectMany(static served => served).Select(resource => resource with { Label = $"{stage}: {resource.Label}" })];
    }

    private static Task<string> CheckAsync(List<ServedResource> documents) =>
        RunAsync("envoy-check.js", JsonSerializer.Serialize(documents));

    private static async Task<string> RunAsync(string script, string input = "")
    {
        var start = new ProcessStartInfo("node", [NodePackages.Script(script)])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["NODE_PATH"] = NodePackages.Folder },
        };
        using Process node = Process.Start(start)!;
        Task<string> output = node.StandardOutput.ReadToEndAsync(), error = node.StandardError.ReadToEndAsync();
        await node.StandardInput.WriteAsync(input);
        node.StandardInput.Close();
        await node.WaitForExitAsync();
        Assert.True(node.ExitCode == 0, await error);
        return await output;
    }
}
