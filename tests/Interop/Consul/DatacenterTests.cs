using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Federates a Consul.Fast and a Consul datacenter. A forwarded request must return the same response as a direct one.</summary>
public sealed class DatacenterTests
{
    private const string Config = """
        {
          "gossip_lan":{"gossip_interval":"20ms","probe_interval":"200ms","probe_timeout":"100ms","suspicion_mult":2},
          "performance":{"raft_multiplier":1,"leave_drain_time":"10ms"}
        }
        """;

    private static readonly string[] s_paths =
    [
        "/v1/kv/a", "/v1/kv/a?raw", "/v1/kv/a?consistent", "/v1/kv/a?stale", "/v1/kv/none", "/v1/kv/?recurse", "/v1/kv/?keys",
        "/v1/kv/?keys&separator=/", "/v1/catalog/nodes", "/v1/catalog/services", "/v1/catalog/service/web", "/v1/catalog/node/ext",
        "/v1/catalog/node-services/ext", "/v1/catalog/connect/web", "/v1/health/node/ext", "/v1/health/checks/web", "/v1/health/state/any",
        "/v1/health/service/web", "/v1/health/service/web?passing&tag=v1", "/v1/health/service/web?filter=Service.Port==80",
        "/v1/session/list", "/v1/session/node/ext", "/v1/status/leader", "/v1/status/peers",
        "/v1/operator/autopilot/configuration", "/v1/coordinate/node/none", "/v1/catalog/nodes?filter=bad",
    ];

    [PeerFact(ConsulAgent.Name)]
    public async Task Forwarded_responses_match_direct_ones_in_both_directions()
    {
        using ConsulAgent theirs = await ConsulAgent.StartAsync("theirs", "-server", "-bootstrap", "-datacenter=dc2");
        using Agent ours = await Agent.StartAsync(new AgentOptions { NodeName = "ours", Config = Config });
        await Until.True(theirs.Api.HasLeader, "their server leads");
        Assert.Equal(200, (await ours.Api.Put($"/v1/agent/join/127.0.0.1:{theirs.WanPort}?wan=1")).Status);
        await Until.True(async () => (await ours.Api.Get("/v1/kv/none?dc=dc2")).Status == 404, "ours reaches theirs");
        await Until.True(async () => (await theirs.Api.Get("/v1/kv/none?dc=dc1")).Status == 404, "theirs reaches ours");
        // Each datacenter's data is written through the other datacenter.
        await FillAsync(ours.Api, "dc2");
        await FillAsync(theirs.Api, "dc1");
        await CompareAsync(ours.Api, theirs.Api, "dc2");
        await CompareAsync(theirs.Api, ours.Api, "dc1");
        await WaitAcrossAsync(ours.Api, theirs.Api, "dc2");
        await WaitAcrossAsync(theirs.Api, ours.Api, "dc1");
        byte[] archive = (await ours.Api.Get("/v1/snapshot?dc=dc2")).Expect(200).Body;
        (await ours.Api.Put("/v1/snapshot?dc=dc2", archive)).Expect(200);
        (await ours.Api.Get("/v1/kv/a?dc=dc2")).Expect(200);
    }

    private static async Task FillAsync(Api via, string datacenter)
    {
        string node = $$$"""
            {"Datacenter":"{{{datacenter}}}","Node":"ext","Address":"10.0.0.1","NodeMeta":{"a":"b"},
             "Service":{"Service":"web","Tags":["v1"],"Port":80,"Meta":{"c":"d"}},
             "Checks":[{"CheckID":"up","Name":"up","Status":"passing","ServiceID":"web"}]}
            """;
        (await via.Put("/v1/catalog/register", node)).Expect(200);
        Assert.Equal("true", (await via.Put($"/v1/kv/a?dc={datacenter}&flags=7", "value")).Expect(200).Text.Trim());
        (await via.Put($"/v1/kv/b/c?dc={datacenter}", new byte[100_000])).Expect(200);
        string operations = """[{"KV":{"Verb":"set","Key":"t","Value":"YQ=="}},{"KV":{"Verb":"get","Key":"t"}}]""";
        (await via.Put($"/v1/txn?dc={datacenter}", operations)).Expect(200);
        (await via.Put($"/v1/session/create?dc={datacenter}", """{"Node":"ext","Name":"s","NodeChecks":[],"TTL":"3600s"}""")).Expect(200);
        (await via.Put($"/v1/event/fire/e?dc={datacenter}", "payload")).Expect(200);
    }

    private static async Task CompareAsync(Api via, Api direct, string datacenter)
    {
        List<string> differences = [];
        foreach (string path in s_paths)
        {
            AgentResponse expected = await direct.Get(path);
            AgentResponse actual = await via.Get($"{path}{(path.Contains('?') ? '&' : '?')}dc={datacenter}");
            string text = expected.Status == 500 ? "rpc error making call: " + expected.Text : expected.Text;
            if ((expected.Status, text.Trim()) != (actual.Status, actual.Text.Trim()))
                differences.Add($"{datacenter} {path}\n  {expected.Status} {text}\n  {actual.Status} {actual.Text}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static async Task WaitAcrossAsync(Api via, Api direct, string datacenter)
    {
        ulong index = (await via.Get($"/v1/kv/a?dc={datacenter}")).Index;
        Task<AgentResponse> waiting = via.Get($"/v1/kv/a?dc={datacenter}&raw&index={index}&wait=60s");
        (await direct.Put("/v1/kv/a", "changed")).Expect(200);
        Assert.Equal("changed", (await waiting.WaitAsync(Until.Deadline)).Text);
    }
}
