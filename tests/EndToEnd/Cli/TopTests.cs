using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests <c>operator top</c>, <c>debug answer-diff</c>, and requests that newer Consul clients send.</summary>
public sealed class TopTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private readonly Agent _agent = shared.Agent;

    [Fact]
    public async Task Top_counts_requests_by_client_and_path()
    {
        Task<CommandResult> top = _agent.Run("operator", "top", "-seconds=2", "-limit=1");
        while (!top.IsCompleted) await _agent.Api.Get("/v1/kv/busy?token=secret");
        CommandResult result = await top;
        Assert.True(result.Exit == 0, result.Error);
        Assert.Matches(@"127\.0\.0\.1 +[1-9]\d*\.\d +\d+\.\d\d ms", result.Out);
        Assert.Contains("GET /v1/kv/busy", result.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", result.Out, StringComparison.Ordinal);
        Assert.Equal(400, (await _agent.Api.Get("/v1/agent/top?seconds=0")).Status);
    }

    [Fact]
    public async Task Responses_of_two_clusters_are_compared()
    {
        using Agent other = await Agent.StartAsync(new AgentOptions { NodeName = "other" });
        (await _agent.Api.Put("/v1/kv/app/a", "1")).Expect(200);
        (await other.Api.Put("/v1/kv/app/a", "2")).Expect(200);
        (await other.Api.Put("/v1/catalog/register", """{"Node":"ext","Address":"10.0.0.1","Service":{"Service":"db","Port":1}}""")).Expect(200);
        CommandResult differ = await CommandResult.Create(["debug", "answer-diff", _agent.HttpAddress, other.HttpAddress]);
        Assert.Equal((2, ""), (differ.Exit, differ.Error));
        Assert.Contains("/v1/kv/?recurse: [app/a].Value is not the same\n", differ.Out, StringComparison.Ordinal);
        Assert.Contains($"/v1/catalog/services: db: only at {other.HttpAddress}\n", differ.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("n1", differ.Out, StringComparison.Ordinal);
        CommandResult same = await CommandResult.Create(["debug", "answer-diff", other.HttpAddress, other.HttpAddress]);
        Assert.Equal((0, ""), (same.Exit, same.Error));
        Assert.EndsWith("answers are the same\n", same.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_from_newer_clients_are_served_or_rejected_with_a_reason()
    {
        (await _agent.Api.Put("/v1/catalog/register", """{"Node":"e1","Address":"10.0.0.1","Service":{"ID":"f1","Service":"filtered","Tags":["a"],"Port":1}}""")).Expect(200);
        (await _agent.Api.Put("/v1/catalog/register", """{"Node":"e2","Address":"10.0.0.2","Service":{"ID":"f2","Service":"filtered","Tags":["b"],"Port":2}}""")).Expect(200);
        Assert.Equal("""{"filtered":["a"]}""", (await _agent.Api.Get("/v1/catalog/services?filter=ServicePort==1")).Text);
        Assert.Equal(500, (await _agent.Api.Get("/v1/catalog/services?datacenter=elsewhere")).Status);
        Assert.Equal((400, "Bad request: query parameter \"peer\": this endpoint does not support cluster peers"), await QueryAsync("/v1/health/checks/filtered?peer=x"));
        Assert.Equal(
            (400, "Bad request: Invalid query parameter: \"partition\" - Partitions are a Consul Enterprise feature: partition \"x\" does not exist, use \"default\""),
            await QueryAsync("/v1/catalog/nodes?partition=x"));
        Assert.Equal(200, (await _agent.Api.Get("/v1/catalog/nodes?partition=default")).Status);
        Assert.Equal("[]", (await _agent.Api.Get("/v1/peerings")).Text);
        Assert.Equal(404, (await _agent.Api.Get("/api/catalog/v2")).Status);
        AgentResponse read = (await _agent.Api.Put("/v1/txn", """[{"KV":{"Verb":"get-or-empty","Key":"nowhere"}}]""")).Expect(200);
        Assert.Contains("\"Key\":\"nowhere\"", read.Text, StringComparison.Ordinal);
        Assert.Equal(200, (await _agent.Api.Put("/v1/txn", """[{"KV":{"Verb":"get-or-empty","Key":"a"}},{"KV":{"Verb":"set","Key":"b"}}]""")).Status);
        CommandResult peering = await _agent.Run("peering", "read", "-name=east");
        Assert.Equal((1, "Error reading peering: Unexpected response code: 500 (peering must be enabled to use this endpoint)\n"), (peering.Exit, peering.Error));
    }

    [Fact]
    public async Task Saved_snapshot_is_named_after_the_agent()
    {
        string file = Path.Combine(_agent.Folder, "named.snap");
        CommandResult saved = await _agent.Run("snapshot", "save", "-append-filename=node,status,dc", file);
        Assert.True(saved.Exit == 0, saved.Error);
        Assert.True(File.Exists(Path.Combine(_agent.Folder, "named-dc1-n1-leader.snap")));
    }

    private async Task<(int Status, string Text)> QueryAsync(string path)
    {
        AgentResponse response = await _agent.Api.Get(path);
        return (response.Status, response.Text);
    }
}
