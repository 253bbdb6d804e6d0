using System.Text;

namespace Consul.Fast.Cluster.Tests;

public sealed class ExactlyOnceTests
{
    private const string Secret = "11111111-1111-1111-1111-111111111111";
    private const string Replayed = "Idempotent-Replayed";

    private static readonly string[] s_flags =
    [
        "-hcl=performance { raft_multiplier = 1 } connect { enabled = true }",
        $$"""-hcl=primary_datacenter = "dc1" acl { enabled = true default_policy = "deny" tokens { master = "{{Secret}}" default = "{{Secret}}" } }""",
    ];

    [Fact]
    public Task Acl_and_mesh_writes_through_a_client_succeed_once_while_the_leader_is_killed() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        // Writes must take time, to be in flight when the leader dies.
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(10);
        ClusterAgent[] servers = await cluster.StartServersAsync(3, s_flags);
        ClusterAgent client = await cluster.StartClientAsync(servers, s_flags);
        await cluster.UntilAsync(
            async () => (await client.Api.Get("/v1/agent/members")).Json.EnumerateArray()
                .Count(static member => member.GetProperty("Tags").TryGetProperty("cf_state", out _)) == 3,
            "the client to learn of the level");
        await cluster.UntilAsync(
            async () => (await servers[0].Api.Delete("/v1/connect/intentions/exact?source=a&destination=b")).Status == 200,
            "intentions to become writable");
        ClusterAgent[] agents = [client, .. servers];
        for (int i = 0; i < agents.Length; i++) Assert.Equal(i > 0, (await PutWithKeyAsync(agents[i])).Headers.ContainsKey(Replayed));
        Assert.Equal("true", (await PutWithKeyAsync(client)).Headers[Replayed]);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);

        int started = 0, limit = int.MaxValue, finished = 0;
        Task writers = Task.WhenAll(Enumerable.Range(0, 8).Select(_ => WriteAsync()));
        await cluster.UntilAsync(() => Task.FromResult(Volatile.Read(ref finished) >= 8 || writers.IsCompleted), "writes to be in flight");
        await leader.KillAsync();
        Volatile.Write(ref limit, Volatile.Read(ref started) + 8);
        await writers;

        string tokens = (await client.Api.Get("/v1/acl/tokens?consistent")).Expect(200).Text;
        Assert.Equal(finished, tokens.Split("failover-token").Length - 1);

        // A repeated token would exist twice, and the other writes would fail as duplicates.
        async Task WriteAsync()
        {
            for (int n; (n = Interlocked.Increment(ref started)) <= Volatile.Read(ref limit); Interlocked.Increment(ref finished))
            {
                (await client.Api.Put("/v1/acl/policy", $$"""{"Name":"p{{n}}"}""")).Expect(200);
                AgentResponse token = await client.Api.Put("/v1/acl/token", $$"""{"Description":"failover-token","Policies":[{"Name":"p{{n}}"}]}""");
                Assert.True(Guid.TryParse(token.Expect(200).Json.GetProperty("SecretID").GetString(), out _));
                await PostAsync("/v1/connect/intentions", $$"""{"SourceName":"a","DestinationName":"d{{n}}","Action":"allow"}""");
                await PostAsync("/v1/query", $$"""{"Name":"q{{n}}","Service":{"Service":"web"} }""");
            }
        }

        async Task PostAsync(string path, string body) => (await client.Api.Send(HttpMethod.Post, path, Encoding.UTF8.GetBytes(body))).Expect(200);
    });

    private static async Task<AgentResponse> PutWithKeyAsync(ClusterAgent agent)
    {
        using var content = new StringContent("1");
        content.Headers.Add("Idempotency-Key", "a");
        return (await agent.Api.Send(HttpMethod.Put, "/v1/kv/a", content)).Expect(200);
    }
}
