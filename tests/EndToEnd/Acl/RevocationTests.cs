using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A revocation reaches blocking queries, caches, views and streams on client agents and in other datacenters.</summary>
public sealed class RevocationTests : IDisposable
{
    private const string Root = "11111111-2222-4333-8444-555555555555";
    private const string Anonymous = "00000000-0000-0000-0000-000000000002";
    private const string Rules = """
        key_prefix "" { policy = "read" } node_prefix "" { policy = "read" } event_prefix "" { policy = "read" }
        service_prefix "" { policy = "write" } agent_prefix "" { policy = "read" } acl = "read"
        """;

    private static readonly string s_acls = $$"""
        "primary_datacenter":"dc1","connect":{"enabled":true},
        "acl":{"enabled":true,"default_policy":"deny","token_ttl":"1s","policy_ttl":"1s","tokens":{"master":"{{Root}}","agent":"{{Root}}"} }
        """;

    private static readonly string[] s_blocking =
    [
        "/v1/kv/password?raw", "/v1/kv/?keys", "/v1/health/service/web?passing", "/v1/catalog/service/web?cached",
        "/v1/config/service-defaults/web?stale", "/v1/event/list?stale", "/v1/agent/service/web?stale", "/v1/acl/policies?stale",
    ];

    private static readonly string[] s_cached =
        ["/v1/health/service/web?cached", "/v1/catalog/service/web?cached", "/v1/catalog/services?cached", "/v1/query/q/execute?cached"];

    private readonly Cluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("deleted")]
    [InlineData("narrowed")]
    [InlineData("anonymous")]
    public async Task Revoked_token_receives_nothing_through_a_client_agent(string revocation)
    {
        Agent server = await StartPrimaryAsync();
        Agent client = await StartClientAsync(server);
        Grant revoked = await GrantAsync(server, revocation == "anonymous");
        await WriteAsync(client, "before");
        (await client.Api.Send(HttpMethod.Post, $"/v1/query?token={Root}", """{"Name":"q","Service":{"Service":"web"}}"""u8.ToArray())).Expect(200);
        foreach (string target in s_cached) await SeesAsync(client, target, revoked.Secret, "before");
        await SeesAsync(client, "/v1/agent/connect/ca/leaf/web?stale", revoked.Secret, "PRIVATE KEY");
        Task<AgentResponse>[] watches = await WatchAllAsync(client, revoked.Secret);

        await RevokeAsync(server, revoked, revocation);
        await Until.True(async () => (await client.Api.Get($"/v1/agent/self?token={revoked.Secret}")).Status == 403, "the ACL cache expires");
        foreach (string target in s_cached)
            Assert.DoesNotContain("before", (await client.Api.Get($"{target}&token={revoked.Secret}")).Text, StringComparison.Ordinal);
        Assert.Equal(403, (await client.Api.Get($"/v1/agent/connect/ca/leaf/web?token={revoked.Secret}")).Status);
        await WriteAsync(client, "rotated");

        foreach (string target in s_blocking) await SeesAsync(client, target, Root, "rotated");
        Assert.All(
            await Task.WhenAll(watches), static response => Assert.DoesNotContain("rotated", response.Text, StringComparison.Ordinal));
    }

    /// <summary>The client agent has ACLs off, so only the server can end its subscription.</summary>
    [Theory]
    [InlineData("deleted")]
    [InlineData("anonymous")]
    public async Task Subscription_ends_in_a_datacenter_without_token_replication(string revocation)
    {
        Agent primary = await StartPrimaryAsync();
        Agent secondary = await _cluster.ServerAsync(
            "s2", $$"""{{s_acls}},"datacenter":"dc2","retry_join_wan":["127.0.0.1:{{primary.WanPort}}"],"retry_interval_wan":"200ms" """);
        Agent client = await _cluster.ClientAsync("c2", $$""" "datacenter":"dc2","retry_join":["{{secondary.LanAddress}}"] """);
        Grant revoked = await GrantAsync(primary, revocation == "anonymous");
        const string Instance = """{"Node":"n","Address":"10.0.0.1","Service":{"Service":"web","Tags":["before"]}}""";
        await Until.True(async () => (await secondary.Api.Put($"/v1/catalog/register?token={Root}", Instance)).Status == 200, "a write");
        await SeesAsync(client, s_cached[0], revoked.Secret, "before");

        await RevokeAsync(primary, revoked, revocation);
        await Until.True(
            async () => !(await client.Api.Get($"{s_cached[0]}&token={revoked.Secret}")).Text.Contains("before", StringComparison.Ordinal),
            "the view is reset");
    }

    [Fact]
    public async Task Log_stream_ends()
    {
        Agent server = await StartPrimaryAsync();
        Grant revoked = await GrantAsync(server, isAnonymous: false);
        using var http = new HttpClient();
        using HttpResponseMessage response = await http.GetAsync(
            $"http://{server.HttpAddress}/v1/agent/monitor?loglevel=debug&token={revoked.Secret}", HttpCompletionOption.ResponseHeadersRead);
        Task<string> lines = response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        await RevokeAsync(server, revoked, "deleted");
        // Every request logs a line.
        await Until.True(async () => await server.Api.HasLeader() && lines.IsCompleted, "the stream ends");
        await lines;
    }

    [Fact]
    public async Task Metrics_stream_of_a_client_ends()
    {
        Agent server = await StartPrimaryAsync();
        Agent client = await StartClientAsync(server);
        Grant revoked = await GrantAsync(server, isAnonymous: false);
        await SeesAsync(client, "/v1/agent/self?stale", revoked.Secret, "DebugConfig");
        using var http = new HttpClient();
        using HttpResponseMessage response = await http.GetAsync(
            $"http://{client.HttpAddress}/v1/agent/metrics/stream?token={revoked.Secret}", HttpCompletionOption.ResponseHeadersRead);
        Task<string> lines = response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        await RevokeAsync(server, revoked, "deleted");
        await lines.WaitAsync(Until.Deadline);
    }

    [Fact]
    public async Task Cached_results_outlast_the_servers_and_an_unrelated_policy_change_keeps_the_certificate()
    {
        Agent server = await StartPrimaryAsync();
        Agent client = await StartClientAsync(server);
        Grant grant = await GrantAsync(server, isAnonymous: false);
        await WriteAsync(client, "before");
        string leaf = $"/v1/agent/connect/ca/leaf/web?token={grant.Secret}";
        await SeesAsync(client, "/v1/agent/connect/ca/leaf/web?stale", grant.Secret, "PRIVATE KEY");
        string certificate = (await client.Api.Get(leaf)).Text;
        await SetRulesAsync(server, grant, Rules.Replace("agent_prefix", "query_prefix", StringComparison.Ordinal));
        await Until.True(async () => (await client.Api.Get($"/v1/agent/self?token={grant.Secret}")).Status == 403, "the ACL cache expires");
        foreach (string target in s_cached[..3]) await SeesAsync(client, target, grant.Secret, "before");

        await server.KillAsync();
        await Until.True(
            async () =>
            {
                Assert.Equal(certificate, (await client.Api.Get(leaf)).Text);
                foreach (string target in s_cached[..3])
                    Assert.Contains("before", (await client.Api.Get($"{target}&token={grant.Secret}")).Text, StringComparison.Ordinal);
                return client.Output.Contains("Error resolving token");
            },
            "a token lookup fails");
    }

    private static Task SeesAsync(Agent agent, string target, string secret, string text) => Until.True(
        async () => (await agent.Api.Get($"{target}&token={secret}")).Text.Contains(text, StringComparison.Ordinal), $"{target} shows {text}");

    private static async Task<Task<AgentResponse>[]> WatchAllAsync(Agent agent, string secret)
    {
        var watches = new List<Task<AgentResponse>>();
        foreach (string target in s_blocking)
        {
            await SeesAsync(agent, target, secret, "before");
            AgentResponse first = await agent.Api.Get($"{target}&token={secret}");
            string position = first.Headers.TryGetValue("X-Consul-Contenthash", out string? hash) ? $"hash={hash}" : $"index={first.Index}";
            watches.Add(agent.Api.Get($"{target}&token={secret}&{position}&wait=8s"));
        }

        return [.. watches];
    }

    /// <summary>Changes the result of every target in <see cref="s_blocking"/>.</summary>
    private static async Task WriteAsync(Agent agent, string marker)
    {
        (string Path, string Body)[] writes =
        [
            ($"kv/{marker}", ""), ("kv/password", marker), ($"event/fire/{marker}", ""), ("acl/policy", $$"""{"Name":"{{marker}}"}"""),
            ("config", $$"""{"Kind":"service-defaults","Name":"web","Meta":{"m":"{{marker}}"} }"""),
            ("agent/service/register", $$"""{"Name":"web","Tags":["{{marker}}"]}"""),
        ];
        foreach ((string path, string body) in writes) (await agent.Api.Put($"/v1/{path}?token={Root}", body)).Expect(200);
    }

    private static async Task<Grant> GrantAsync(Agent server, bool isAnonymous)
    {
        string policy = JsonSerializer.Serialize(new { Name = $"p{Guid.NewGuid():N}", Rules });
        string id = (await server.Api.Put($"/v1/acl/policy?token={Root}", policy)).Expect(200).Json.GetProperty("ID").GetString()!;
        string path = isAnonymous ? $"/v1/acl/token/{Anonymous}" : "/v1/acl/token";
        JsonElement token = (await server.Api.Put($"{path}?token={Root}", $$"""{"Policies":[{"ID":"{{id}}"}]}""")).Expect(200).Json;
        return new Grant(token.GetProperty("AccessorID").GetString()!, isAnonymous ? "" : token.GetProperty("SecretID").GetString()!, id);
    }

    private static async Task RevokeAsync(Agent server, Grant grant, string revocation)
    {
        if (revocation == "narrowed") await SetRulesAsync(server, grant, "");
        else if (revocation == "deleted") (await server.Api.Delete($"/v1/acl/token/{grant.Accessor}?token={Root}")).Expect(200);
        else (await server.Api.Put($"/v1/acl/token/{grant.Accessor}?token={Root}", """{"Policies":[]}""")).Expect(200);
    }

    private static async Task SetRulesAsync(Agent server, Grant grant, string rules) => (await server.Api.Put(
        $"/v1/acl/policy/{grant.Policy}?token={Root}", JsonSerializer.Serialize(new { Name = $"p{grant.Policy}", Rules = rules }))).Expect(200);

    private async Task<Agent> StartPrimaryAsync()
    {
        Agent server = await _cluster.ServerAsync("s1", s_acls);
        await Until.True(async () => (await server.Api.Get($"/v1/acl/token/{Anonymous}?token={Root}")).Status == 200, "ACLs are ready");
        return server;
    }

    private async Task<Agent> StartClientAsync(Agent server)
    {
        Agent client = await _cluster.ClientAsync("c1", $$"""{{s_acls}},"retry_join":["{{server.LanAddress}}"]""");
        await Until.True(async () => (await client.Api.Put($"/v1/kv/ready?token={Root}")).Status == 200, "the client has a server");
        return client;
    }

    private sealed record Grant(string Accessor, string Secret, string Policy);
}
