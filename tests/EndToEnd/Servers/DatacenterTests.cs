using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests two datacenters with one server each, plus a client agent in the first.</summary>
public sealed class DatacenterTests : IDisposable
{
    private const string Key = "AAECAwQFBgcICQoLDA0ODw==";
    private const string NewKey = "DwECAwQFBgcICQoLDA0ODw==";

    /// <summary>Whether each Consul 1.10 endpoint honors or ignores a <c>dc</c> parameter that names an unknown datacenter.</summary>
    private const string Recorded = """
        honoured GET /v1/kv/k/a?dc=dc9
        honoured GET /v1/kv/k/?recurse&dc=dc9
        honoured GET /v1/kv/?keys&dc=dc9
        honoured GET /v1/catalog/nodes?dc=dc9
        honoured GET /v1/catalog/services?dc=dc9
        honoured GET /v1/catalog/service/web?dc=dc9
        honoured GET /v1/catalog/node/c22?dc=dc9
        honoured GET /v1/catalog/node-services/c22?dc=dc9
        honoured GET /v1/catalog/connect/web?dc=dc9
        honoured GET /v1/catalog/gateway-services/ing?dc=dc9
        ignored GET /v1/catalog/datacenters?dc=dc9
        honoured GET /v1/health/node/c22?dc=dc9
        honoured GET /v1/health/checks/web?dc=dc9
        honoured GET /v1/health/state/any?dc=dc9
        honoured GET /v1/health/service/web?dc=dc9
        honoured GET /v1/health/connect/web?dc=dc9
        honoured GET /v1/health/ingress/web?dc=dc9
        ignored GET /v1/agent/self?dc=dc9
        ignored GET /v1/agent/members?dc=dc9
        ignored GET /v1/agent/services?dc=dc9
        ignored GET /v1/agent/checks?dc=dc9
        honoured GET /v1/agent/connect/ca/roots?dc=dc9
        honoured GET /v1/agent/connect/ca/leaf/web?dc=dc9
        honoured GET /v1/session/info/49185e08-64ad-3fae-c5d8-65b319234507?dc=dc9
        honoured GET /v1/session/node/s21?dc=dc9
        honoured GET /v1/session/list?dc=dc9
        ignored GET /v1/event/list?dc=dc9
        honoured GET /v1/query?dc=dc9
        honoured GET /v1/query/c5817b53-efc6-04fc-b081-b33e4b1ca767?dc=dc9
        honoured GET /v1/query/q2/execute?dc=dc9
        honoured GET /v1/query/q2/explain?dc=dc9
        ignored GET /v1/coordinate/datacenters?dc=dc9
        honoured GET /v1/coordinate/nodes?dc=dc9
        honoured GET /v1/coordinate/node/s21?dc=dc9
        honoured GET /v1/operator/raft/configuration?dc=dc9
        honoured GET /v1/operator/autopilot/configuration?dc=dc9
        honoured GET /v1/operator/autopilot/health?dc=dc9
        honoured GET /v1/operator/autopilot/state?dc=dc9
        honoured GET /v1/snapshot?dc=dc9
        honoured GET /v1/status/leader?dc=dc9
        honoured GET /v1/status/peers?dc=dc9
        honoured GET /v1/config/service-defaults?dc=dc9
        honoured GET /v1/config/service-defaults/web?dc=dc9
        honoured GET /v1/connect/ca/configuration?dc=dc9
        honoured GET /v1/connect/ca/roots?dc=dc9
        honoured GET /v1/connect/intentions?dc=dc9
        honoured GET /v1/connect/intentions/match?by=destination&name=web&dc=dc9
        honoured GET /v1/connect/intentions/check?source=a&destination=web&dc=dc9
        honoured GET /v1/connect/intentions/exact?source=a&destination=web&dc=dc9
        honoured GET /v1/discovery-chain/web?dc=dc9
        honoured GET /v1/internal/federation-states?dc=dc9
        honoured GET /v1/internal/federation-states/mesh-gateways?dc=dc9
        honoured GET /v1/internal/federation-state/dc2?dc=dc9
        honoured GET /v1/internal/ui/nodes?dc=dc9
        honoured GET /v1/internal/ui/node/c22?dc=dc9
        honoured GET /v1/internal/ui/services?dc=dc9
        honoured GET /v1/internal/ui/gateway-services-nodes/ing?dc=dc9
        honoured GET /v1/internal/ui/gateway-intentions/ing?dc=dc9
        honoured GET /v1/internal/ui/service-topology/web?kind=&dc=dc9
        ignored GET /v1/internal/ui/metrics-proxy/x?dc=dc9
        ignored GET /v1/agent/host?dc=dc9
        ignored GET /v1/acl/replication?dc=dc9
        ignored GET /v1/acl/tokens?dc=dc9
        honoured PUT /v1/kv/w/1?dc=dc9 v1
        honoured PUT /v1/kv/w/cas?cas=0&dc=dc9 x
        honoured DELETE /v1/kv/w/1?dc=dc9
        honoured PUT /v1/txn?dc=dc9 [{"KV":{"Verb":"set","Key":"t/1","Value":"YQ=="}},{"KV":{"Verb":"get","Key":"t/1"}}]
        honoured PUT /v1/session/create?dc=dc9 {"Name":"x"}
        honoured PUT /v1/session/renew/3055cf3f-4047-d582-c867-0460509f0f3f?dc=dc9
        honoured PUT /v1/session/destroy/3055cf3f-4047-d582-c867-0460509f0f3f?dc=dc9
        honoured PUT /v1/event/fire/deploy?dc=dc9 p
        honoured POST /v1/query?dc=dc9 {"Name":"qx","Service":{"Service":"web"}}
        honoured PUT /v1/query/a99f3927-a7cf-d83d-f62a-517d0d910d2e?dc=dc9 {"Name":"qx","Service":{"Service":"web2"}}
        honoured DELETE /v1/query/a99f3927-a7cf-d83d-f62a-517d0d910d2e?dc=dc9
        ignored PUT /v1/catalog/deregister?dc=dc9 {"Node":"ext"}
        ignored PUT /v1/agent/service/register?dc=dc9 {"Name":"loc"}
        ignored PUT /v1/agent/service/deregister/loc?dc=dc9
        honoured PUT /v1/coordinate/update?dc=dc9 {"Node":"s21","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1,"Adjustment":0,"Height":0.1}}
        ignored PUT /v1/config?dc=dc9 {"Kind":"service-defaults","Name":"api","Protocol":"http"}
        ignored DELETE /v1/config/service-defaults/api?dc=dc9
        ignored PUT /v1/connect/intentions/exact?source=a&destination=b&dc=dc9 {"Action":"allow"}
        ignored DELETE /v1/connect/intentions/exact?source=a&destination=b&dc=dc9
        honoured PUT /v1/connect/ca/configuration?dc=dc9 {"Provider":"consul","Config":{"LeafCertTTL":"72h"}}
        honoured PUT /v1/operator/autopilot/configuration?dc=dc9 {"CleanupDeadServers":true,"MaxTrailingLogs":250}
        honoured DELETE /v1/operator/raft/peer?id=nosuch&dc=dc9
        honoured PUT /v1/snapshot?dc=dc9 garbage
        ignored PUT /v1/agent/force-leave/nosuch?dc=dc9
        ignored PUT /v1/acl/bootstrap?dc=dc9
        honoured GET /v1/kv/k/a?dc=dc9&dc=dc2
        """;

    private readonly Cluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Server_of_another_datacenter_is_forced_out_of_the_WAN_pool()
    {
        Agent first = await _cluster.ServerAsync("s1", "");
        Agent second = await _cluster.ServerAsync("s2", "\"datacenter\":\"dc2\"");
        Assert.Equal(0, (await first.Run("join", "-wan", $"127.0.0.1:{second.WanPort}")).Exit);
        await Until.True(async () => (await first.Run("members", "-wan", "-filter=Tags.dc == dc2")).Exit == 0, "it is there");
        await second.KillAsync();
        Assert.Contains("No node found", (await first.Run("force-leave", "s2.dc2")).Error, StringComparison.Ordinal);
        await first.Run("force-leave", "-wan", "s2.dc2");
        await Until.True(async () => (await first.Run("members", "-wan", "-status=leaving|left")).Exit == 0, "it leaves");
    }

    [Fact]
    public async Task Any_agent_reaches_any_datacenter()
    {
        Agent first = await _cluster.ServerAsync("s1", "\"connect\":{\"enabled\":true},\"translate_wan_addrs\":true,\"telemetry\":{\"prometheus_retention_time\":\"60s\"}", $"-encrypt={Key}");
        Agent second = await _cluster.ServerAsync("s2", "\"datacenter\":\"dc2\"", $"-encrypt={Key}");
        Agent client = await _cluster.ClientAsync("c1", "", $"-encrypt={Key}", $"-retry-join={first.LanAddress}");
        Assert.Equal("No path to datacenter", (await first.Api.Get("/v1/kv/a?dc=dc2")).Expect(500).Text);
        CommandResult joined = await first.Run("join", "-wan", $"127.0.0.1:{second.WanPort}");
        Assert.Equal("Successfully joined cluster by contacting 1 nodes.\n", joined.Out);
        foreach (Agent agent in (Agent[])[first, client])
            await Until.True(async () => (await agent.Api.Get("/v1/kv/a?dc=dc2")).Status == 404, $"{agent.Name} reaches dc2");
        await Until.True(async () => (await second.Api.Get("/v1/kv/a?dc=dc1")).Status == 404, "dc2 reaches dc1");

        await CommandsTakeTheDatacenter(first, client, second);
        await AssertForwardedResponsesMatch(first, client, second);
        await AddressesAreTranslated(first, second);
        await KeysChangeEverywhere(first, second);
        Assert.Contains("consul_rpc_cross_dc{datacenter=\"dc2\"}", (await first.Api.Get("/v1/agent/metrics?format=prometheus")).Text);
        foreach (string error in await Differences(first)) Assert.Fail(error);

        await second.KillAsync();
        AgentResponse dead = null!;
        await Until.True(
            async () => (dead = await first.Api.Get("/v1/kv/a?dc=dc2")).Text == "Remote DC has no server currently reachable", "dc2 is gone");
        Assert.Equal(500, dead.Status);
        Assert.Equal(200, (await first.Api.Put("/v1/kv/own", "1")).Status);
        await second.RestartAsync();
        await Until.True(async () => (await client.Api.Get("/v1/kv/cli?dc=dc2&raw")).Text == "1", "dc2 is back");
    }

    private static async Task CommandsTakeTheDatacenter(Agent first, Agent client, Agent second)
    {
        Assert.Equal("Success! Data written to: cli\n", (await client.Run("kv", "put", "-datacenter=dc2", "cli", "1")).Out);
        Assert.Equal("1\n", (await first.Run("kv", "get", "-datacenter=dc2", "cli")).Out);
        Assert.Equal("1", (await second.Api.Get("/v1/kv/cli?raw")).Text);
        Assert.Equal(404, (await first.Api.Get("/v1/kv/cli")).Status);
        Assert.Equal("dc1\ndc2\n", (await client.Run("catalog", "datacenters")).Out);
        Assert.Contains("s2", (await first.Run("catalog", "nodes", "-datacenter=dc2")).Out);
        Assert.Contains("s2.dc2", (await first.Run("members", "-wan")).Out);
        CommandResult unknown = await first.Run("catalog", "nodes", "-datacenter=dc9");
        Assert.Equal((1, "Error listing nodes: Unexpected response code: 500 (No path to datacenter)\n"), (unknown.Exit, unknown.Error));
    }

    private static async Task AssertForwardedResponsesMatch(Agent first, Agent client, Agent second)
    {
        string[] paths =
        [
            "/v1/catalog/nodes", "/v1/catalog/service/consul", "/v1/health/service/consul", "/v1/kv/?recurse", "/v1/status/leader",
        ];
        foreach (string path in paths)
        {
            string direct = (await second.Api.Get(path)).Expect(200).Text;
            string remote = path + (path.Contains('?') ? "&" : "?") + "dc=dc2";
            foreach (Agent agent in (Agent[])[first, client]) Assert.Equal(direct, (await agent.Api.Get(remote)).Expect(200).Text);
        }

        ulong index = (await client.Api.Get("/v1/kv/cli?dc=dc2")).Index;
        Task<AgentResponse> waiting = client.Api.Get($"/v1/kv/cli?dc=dc2&raw&index={index}&wait=60s");
        await second.Api.Put("/v1/kv/other", "1");
        await first.Api.Put("/v1/kv/cli?dc=dc2&flags=1", "1");
        AgentResponse changed = await waiting.WaitAsync(Until.Deadline);
        Assert.True(changed.Index > index);
        byte[] archive = (await first.Api.Get("/v1/snapshot?dc=dc2")).Expect(200).Body;
        (await client.Api.Put("/v1/snapshot?dc=dc2", archive)).Expect(200);
    }

    private static async Task AddressesAreTranslated(Agent first, Agent second)
    {
        const string External = """
            {"Node":"ext","Address":"10.0.0.1","TaggedAddresses":{"wan":"10.9.9.9"},
             "Service":{"Service":"out","Address":"10.0.0.2","Port":80,"TaggedAddresses":{"wan":{"Address":"9.9.9.9","Port":8080},
             "wan_ipv4":{"Address":"9.9.9.9","Port":8080}}}}
            """;
        (await second.Api.Put("/v1/catalog/register", External)).Expect(200);
        // This command writes the node back, which must not store its translated address.
        Assert.Equal(0, (await first.Run("services", "register", "-datacenter=dc2", "-node=ext", "-node-meta=zone=a", "-name=more")).Exit);
        JsonElement there = (await second.Api.Get("/v1/catalog/service/out")).Expect(200).Json[0];
        JsonElement here = (await first.Api.Get("/v1/catalog/service/out?dc=dc2")).Expect(200).Json[0];
        Assert.Equal(("10.0.0.1", "10.0.0.2", 80), GetAddresses(there));
        Assert.Equal(("10.9.9.9", "9.9.9.9", 8080), GetAddresses(here));

        static (string?, string?, int) GetAddresses(JsonElement instance) => (
            instance.GetProperty("Address").GetString(), instance.GetProperty("ServiceAddress").GetString(),
            instance.GetProperty("ServicePort").GetInt32());
    }

    /// <summary>
    /// Verifies that keyring operations reach the other datacenter's LAN pool, which local gossip does not. The operations are idempotent
    /// and are retried, because on a busy machine a response may miss the short gossip timeouts of these tests.
    /// </summary>
    private static async Task KeysChangeEverywhere(Agent first, Agent second)
    {
        byte[] key = System.Text.Encoding.UTF8.GetBytes($"{{\"Key\":\"{NewKey}\"}}");
        await SucceedsAsync(first, HttpMethod.Post, key);
        JsonElement pools = (await SucceedsAsync(second, HttpMethod.Get, null)).Json;
        Assert.Equal(
            [(true, "dc2"), (false, "dc2"), (false, "dc1")],
            pools.EnumerateArray().Select(static pool => (pool.GetProperty("WAN").GetBoolean(), pool.GetProperty("Datacenter").GetString()!)));
        Assert.All(pools.EnumerateArray(), static pool => Assert.True(pool.GetProperty("Keys").TryGetProperty(NewKey, out _)));
        await SucceedsAsync(first, HttpMethod.Put, key);
    }

    private static async Task<AgentResponse> SucceedsAsync(Agent agent, HttpMethod method, byte[]? body)
    {
        AgentResponse response = null!;
        await Until.True(
            async () => (response = await agent.Api.Send(method, "/v1/operator/keyring", body)).Status == 200, $"{method} of the keyring");
        return response;
    }

    /// <summary>
    /// Returns the endpoints that differ from the recording. Unimplemented endpoints, which return 404 without an index, are skipped.
    /// </summary>
    private static async Task<List<string>> Differences(Agent agent)
    {
        List<string> errors = [];
        foreach (string line in Recorded.Split('\n'))
        {
            string[] words = line.Split(' ', 4);
            byte[]? body = words.Length > 3 ? System.Text.Encoding.UTF8.GetBytes(words[3]) : null;
            AgentResponse response = await agent.Api.Send(new HttpMethod(words[1]), words[2], body);
            bool isHonoured = response is { Status: 500, Text: "No path to datacenter" };
            bool exists = response.Status != 404 || response.Headers.ContainsKey("X-Consul-Index");
            if (exists && isHonoured != (words[0] == "honoured")) errors.Add($"{line}: {response.Status} {response.Text}");
        }

        return errors;
    }
}
