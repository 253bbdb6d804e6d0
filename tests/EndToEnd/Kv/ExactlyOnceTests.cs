using System.Globalization;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests idempotency keys and fencing tokens on running agents.</summary>
public sealed class ExactlyOnceTests
{
    private const string Manager = ClosedCluster.Manager;

    private const string Replayed = "Idempotent-Replayed";

    [Fact]
    public async Task Key_returns_its_first_result_on_any_agent_and_only_to_its_token()
    {
        using var cluster = new ClosedCluster();
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [cluster.ServerFlag, AgentOptions.LevelZeroFlag] });
        await File.WriteAllTextAsync(cluster.IntroFile("c1"), cluster.Issuer.GetToken("c1"));
        using Agent client = ClosedCluster.Launch("c1", cluster.ClientFlags("c1", server.ServerPort));
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        const string Rules =
            """{"Name":"app","Rules":"service \"web\" { policy = \"write\" } session_prefix \"\" { policy = \"write\" }"}""";
        string policy = Text(await server.Api.Put($"/v1/acl/policy?{Manager}", Rules), "ID");
        string app = "token=" + Text(await server.Api.Put($"/v1/acl/token?{Manager}", """{"Policies":[{"Name":"app"}]}"""), "SecretID");
        const string Service = """{"Node":"db","Address":"10.0.0.9","Service":{"Service":"web"}}""";
        const string Session = """{"Node":"db","Checks":[]}""";
        (await server.Api.Put($"/v1/catalog/register?{Manager}", Service)).Expect(200);

        (await PutAsync(client, "/v1/session/create", Session, "key-1")).Expect(403);
        AgentResponse raft = await server.Api.Get($"/v1/operator/raft/configuration?{Manager}");
        Assert.NotEqual(2, raft.Expect(200).Json.GetProperty("StateLevel").GetInt32());

        AgentResponse[] racing = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(n => PutAsync(n % 2 == 0 ? client : server, $"/v1/session/create?{app}", Session, "key-1")));
        string session = Assert.Single(racing.Select(static response => Text(response, "ID")).Distinct());
        Assert.Single(racing, static response => !response.Headers.ContainsKey(Replayed));
        Assert.NotEqual(session, Text(await PutAsync(client, $"/v1/session/create?{Manager}", Session, "key-1"), "ID"));

        // Without permission on the node, the retry names a service that no longer exists.
        for (int attempt = 0; attempt < 2; attempt++)
            (await PutAsync(client, $"/v1/catalog/deregister?{app}", """{"Node":"db","ServiceID":"web"}""", "key-2")).Expect(200);

        await server.KillAsync();
        server.Start();
        await ClosedCluster.WritesAsync(server.Api, server.Output);
        Assert.Equal(session, Text(await PutAsync(server, $"/v1/session/create?{app}", Session, "key-1"), "ID"));
        Assert.Equal(2, (await server.Api.Get($"/v1/session/node/db?{Manager}")).Json.GetArrayLength());

        (await server.Api.Delete($"/v1/acl/policy/{policy}?{Manager}")).Expect(200);
        (await PutAsync(server, $"/v1/session/create?{app}", Session, "key-1")).Expect(403);
    }

    [Fact]
    public async Task Key_is_accepted_on_writes_that_do_not_record_it()
    {
        const string Warning = "X-Consul-Warning";
        using Agent agent = await Agent.StartRegisteredAsync();
        await Cluster.Health(agent, agent.Name, "passing");
        string session = Text(await agent.Api.Put("/v1/session/create", """{"TTL":"1m"}"""), "ID");
        foreach (string path in (string[])[$"session/renew/{session}", "agent/service/register", "agent/check/pass/service:web"])
        {
            AgentResponse response = await PutAsync(agent, $"/v1/{path}", """{"Name":"web","Check":{"TTL":"1m"}}""", "\"key-1\"");
            Assert.DoesNotContain(Warning, response.Expect(200).Headers.Keys);
        }

        AgentResponse fired = await PutAsync(agent, "/v1/event/fire/deploy", "", "key-1");
        Assert.Contains("a retry is applied again", fired.Expect(200).Headers[Warning], StringComparison.Ordinal);
        await Until.True(() => agent.Output.Text.Contains("route=/v1/event/fire/", StringComparison.Ordinal), "the logged warning");
    }

    [Fact]
    public async Task Large_results_of_another_token_do_not_evict_a_key()
    {
        using var cluster = new ClosedCluster();
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [cluster.ServerFlag] });
        await ClosedCluster.WritesAsync(server.Api, server.Output);
        const string Token = """{"Policies":[{"Name":"global-management"}]}""";
        string other = "token=" + Text(await server.Api.Put($"/v1/acl/token?{Manager}", Token), "SecretID");
        (await server.Api.Put($"/v1/kv/large?{Manager}", new string('x', 500_000))).Expect(200);
        const string Txn = """[{"KV":{"Verb":"get","Key":"large"}},{"KV":{"Verb":"get","Key":"large"}},{"KV":{"Verb":"set","Key":"a"}}]""";

        (await PutAsync(server, $"/v1/txn?{Manager}", Txn, "0")).Expect(200);
        for (int n = 0; n < 35; n++) (await PutAsync(server, $"/v1/txn?{other}", Txn, $"{n}")).Expect(200);
        Assert.Equal("true", (await PutAsync(server, $"/v1/txn?{Manager}", Txn, "0")).Expect(200).Headers[Replayed]);
        Assert.Contains("already processed", (await PutAsync(server, $"/v1/txn?{other}", Txn, "0")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fencing_token_increases_although_the_key_is_deleted()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        await Cluster.Health(agent, agent.Name, "passing");
        ulong last = 0;
        foreach (string limit in (string[])["-n=1", "-n=1", "-n=2", "-n=2"])
        {
            CommandResult run = await agent.Run("lock", limit, "job", "echo $CONSUL_LOCK_FENCING_TOKEN");
            ulong token = ulong.Parse(run.Out, CultureInfo.InvariantCulture);
            Assert.True(token > last, $"{token} follows {last}");
            last = token;
            (await agent.Api.Get("/v1/kv/job/.lock")).Expect(404);
        }
    }

    private static string Text(AgentResponse response, string property) => response.Expect(200).Json.GetProperty(property).GetString()!;

    private static async Task<AgentResponse> PutAsync(Agent agent, string path, string body, string key)
    {
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        content.Headers.Add("Idempotency-Key", key);
        return await agent.Api.Send(HttpMethod.Put, path, content);
    }
}
