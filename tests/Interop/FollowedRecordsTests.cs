using System.Security.Cryptography;
using System.Text.Json;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.Tests.State;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Tests that our followers store the tokens, policies and prepared queries written by a Consul leader.</summary>
public sealed class FollowedRecordsTests
{
    private const string Secret = "66666666-6666-6666-6666-666666666666";

    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    private static readonly CommandType[] s_compared =
    [
        CommandType.AclTokenSet, CommandType.AclPolicySet, CommandType.AclRoleSet, CommandType.AclBindingRuleSet, CommandType.AclAuthMethodSet,
        CommandType.PreparedQuery, CommandType.ConfigEntry, CommandType.Kvs,
    ];

    [PeerFact(ConsulAgent.Name)]
    public async Task Records_survive_snapshots_and_restarts()
    {
        using ConsulAgent leader = await ConsulAgent.StartAsync(
            "real", "-server", "-bootstrap-expect=1", "-hcl=autopilot{server_stabilization_time=\"1s\"}",
            $"-hcl=acl{{enabled=true default_policy=\"allow\" tokens{{master=\"{Secret}\" agent=\"{Secret}\"}}}}",
            "-hcl=raft_snapshot_threshold=20 raft_snapshot_interval=\"500ms\" raft_trailing_logs=5");
        await Until.True(
            async () => (await leader.Api.Get($"/v1/acl/policies?token={Secret}")).Status == 200, "access control works", s_deadline);
        await WriteAsync(leader.Api, "before");
        using Agent first = Follow("ours-1", leader.LanAddress);
        using Agent second = Follow("ours-2", leader.LanAddress);
        await SameAsync(leader.Api, first.Api);
        await WriteAsync(leader.Api, "after");
        await SameAsync(leader.Api, first.Api);
        await SameAsync(leader.Api, second.Api);
        // Restart from local disk: a snapshot plus the log entries after it.
        await first.KillAsync();
        await WriteAsync(leader.Api, "missed");
        first.Start();
        await SameAsync(leader.Api, first.Api);
        Assert.DoesNotContain("[ERROR] agent.server.raft", first.Output.Text + second.Output.Text, StringComparison.Ordinal);
    }

    private static Agent Follow(string name, string join)
    {
        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        return Agent.Launch(new AgentOptions
        {
            NodeName = name,
            Server = false,
            DataDir = data,
            Config = """
                {
                  "gossip_lan":{"gossip_interval":"20ms","probe_interval":"200ms","probe_timeout":"100ms","suspicion_mult":2},
                  "performance":{"raft_multiplier":5,"leave_drain_time":"10ms"},
                  "raft_snapshot_threshold":20,"raft_snapshot_interval":"500ms","raft_trailing_logs":5
                }
                """,
            Flags =
                ["-server", $"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", $"-retry-join={join}", "-retry-interval=1s"],
        });
    }

    private static async Task WriteAsync(Api api, string name)
    {
        await PutAsync(api, "/v1/acl/policy", $$"""{"Name":"{{name}}","Rules":"key_prefix \"\" { policy = \"read\" }"}""");
        await PutAsync(api, "/v1/acl/role", $$"""{"Name":"{{name}}","Policies":[{"Name":"{{name}}"}],"ServiceIdentities":[{"ServiceName":"web"}]}""");
        await PutAsync(api, "/v1/acl/token", $$"""{"Description":"{{name}}","Roles":[{"Name":"{{name}}"}],"ExpirationTTL":"1h"}""");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string text = JsonSerializer.Serialize(key.ExportSubjectPublicKeyInfoPem());
        await PutAsync(
            api, "/v1/acl/auth-method", $$"""{"Name":"{{name}}","Type":"jwt","Config":{"JWTValidationPubKeys":[{{text}}],"BoundIssuer":"x"} }""");
        await PutAsync(api, "/v1/query", $$"""{"Name":"{{name}}","Service":{"Service":"web","Tags":["a"]} }""", post: true);
        await PutAsync(api, "/v1/query", $$"""
            {"Name":"{{name}}-","Template":{"Type":"name_prefix_match","Regexp":"^{{name}}-(.+)$"},"Service":{"Service":"${match(1)}"} }
            """, post: true);
        await PutAsync(api, "/v1/config", $$"""{"Kind":"service-defaults","Name":"{{name}}","Protocol":"http"}""");
        for (int i = 0; i < 30; i++) await PutAsync(api, $"/v1/kv/{name}/{i}", "value");
    }

    private static async Task PutAsync(Api api, string path, string body, bool post = false)
    {
        AgentResponse response = await api.Send(post ? HttpMethod.Post : HttpMethod.Put, $"{path}?token={Secret}", new StringContent(body));
        Assert.True(response.Status == 200, $"{path}: {response.Status} {response.Text}");
    }

    /// <summary>Waits until a follower's local snapshot has the same records as the leader's.</summary>
    private static async Task SameAsync(Api leader, Api follower)
    {
        string expected = await RecordsAsync(leader);
        string found = "";
        try
        {
            await Until.True(async () => (found = await RecordsAsync(follower)) == expected, "the same records", s_deadline);
        }
        catch (TimeoutException)
        {
            Assert.Equal(expected, found);
        }
    }

    private static async Task<string> RecordsAsync(Api api)
    {
        AgentResponse response;
        try
        {
            response = await api.Get($"/v1/snapshot?stale&token={Secret}");
        }
        catch (HttpRequestException)
        {
            return "";
        }

        if (response.Status != 200) return "";
        using ReadSnapshot snapshot = await SnapshotArchive.ReadAsync(new MemoryStream(response.Body), Path.GetTempPath());
        using var state = new MemoryStream();
        await snapshot.State.CopyToAsync(state);
        return string.Join('\n', StateStreamText.Format(state.ToArray()).Where(static r => s_compared.Contains(r.Type)));
    }
}
