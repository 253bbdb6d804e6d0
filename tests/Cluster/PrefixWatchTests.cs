using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Blocking <c>?recurse</c> reads through a client agent, which serves them from the change feed.</summary>
public sealed class PrefixWatchTests
{
    private const string Prefix = "/v1/kv/app/?recurse";
    private const int ChangeBytesMax = 2048;

    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(1);

    [Fact]
    public Task Agent_receives_only_the_changed_key_also_after_a_failover() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(
            3, "-hcl=performance { raft_multiplier = 1 }", "-hcl=limits { kv_change_log_size = 4096 }");
        ClusterAgent client = await cluster.StartClientAsync(servers), leader = await cluster.AgreeOnLeaderAsync(3);
        ClusterAgent survivor = cluster.FindFollower(leader);
        await FillAsync(leader, keys: 1000);
        foreach (int watchers in (int[])[1, 20])
        {
            Task<AgentResponse>[] waiting = await WatchAsync(cluster, client, survivor, Prefix, watchers);
            long before = cluster.Network.GetRpcBytesTo(client);
            await cluster.PutAsync(leader, "app/500", $"{watchers}");
            await AssertCurrentAsync(survivor, Prefix, waiting);
            Assert.InRange(cluster.Network.GetRpcBytesTo(client) - before, 1, ChangeBytesMax);
        }

        Task<AgentResponse>[] parked = await WatchAsync(cluster, client, survivor, Prefix);
        long beforeFailover = cluster.Network.GetRpcBytesTo(client);
        await cluster.PutAsync(leader, "overflows-the-change-log", new string('x', 5000));
        await leader.KillAsync();
        await cluster.PutAsync(survivor, "elected", "");
        await cluster.Delay(5 * s_settleTime);
        await cluster.PutAsync(survivor, "app/500", "after the failover");
        await AssertCurrentAsync(survivor, Prefix, parked);
        Assert.InRange(cluster.Network.GetRpcBytesTo(client) - beforeFailover, 1, 4 * ChangeBytesMax);
    });

    [Fact]
    public Task Watchers_in_another_datacenter_see_expiry_and_a_restore() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        const string Remote = $"{Prefix}&dc=dc2";
        ClusterAgent[] servers = await cluster.StartServersAsync(1);
        ClusterAgent source = (await cluster.StartServersAsync(1, "-datacenter=dc2", $"-retry-join-wan={servers[0].Address}"))[0];
        ClusterAgent client = await cluster.StartClientAsync(servers);
        await FillAsync(source, keys: 20);
        await cluster.UntilAsync(async () => (await client.Api.Get(Remote)).Status == 200, "a route to dc2");
        byte[] snapshot = (await source.Api.Get("/v1/snapshot")).Expect(200).Body;

        (await source.Api.Put("/v1/kv/app/lease?ttl=3s")).Expect(200);
        await AssertCurrentAsync(source, Remote, await WatchAsync(cluster, client, source, Remote, watchers: 2));
        (await source.Api.Get("/v1/kv/app/lease")).Expect(404);

        await cluster.PutAsync(source, "app/1", "discarded");
        Task<AgentResponse>[] waiting = await WatchAsync(cluster, client, source, Remote, watchers: 2);
        ulong discarded = (await source.Api.Get(Remote)).Index;
        TimeSpan start = cluster.Elapsed;
        (await source.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        await AssertCurrentAsync(source, Remote, waiting);
        await AssertCurrentAsync(source, Remote, [client.Api.Get($"{Remote}&index={discarded}")]);
        Assert.InRange(cluster.Elapsed - start, TimeSpan.Zero, 3 * s_settleTime);
    });

    [Fact]
    public Task Watchers_fail_after_a_revocation_and_in_a_partition() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        const string Root = Faults.Deployment.ManagementToken;
        const string Acl = $$"""-hcl=acl { enabled = true, default_policy = "deny", tokens { default = "{{Root}}" } }""";
        ClusterAgent[] servers = await cluster.StartServersAsync(1, Acl, $$"""-hcl=acl { tokens { initial_management = "{{Root}}" } }""");
        ClusterAgent server = servers[0], client = await cluster.StartClientAsync(servers, Acl);
        await FillAsync(server, keys: 20);
        JsonElement token = (await server.Api.Put("/v1/acl/token", """{"Policies":[{"Name":"global-management"}]}""")).Expect(200).Json;
        string revoked = $"{Prefix}&token={token.GetProperty("SecretID")}";
        Task<AgentResponse>[] waiting = await WatchAsync(cluster, client, server, revoked, watchers: 2);
        (await server.Api.Delete($"/v1/acl/token/{token.GetProperty("AccessorID")}")).Expect(200);
        (await client.Api.Get($"{revoked}&index=1")).Expect(403);
        await cluster.PutAsync(server, "app/1", "secret");
        Assert.All(await Task.WhenAll(waiting), static response => response.Expect(403));

        waiting = await WatchAsync(cluster, client, server, $"{Prefix}&wait=5s", watchers: 2);
        cluster.Network.Partition(client);
        await cluster.PutAsync(server, "app/1", "unseen");
        Task<AgentResponse>[] late = [client.Api.Get($"{Prefix}&index=1"), client.Api.Get($"{Prefix}&index=1&stale")];
        Assert.All(await Task.WhenAll([.. waiting, .. late]), static response => response.Expect(500));
    });

    private static async Task FillAsync(ClusterAgent server, int keys)
    {
        foreach (int[] batch in Enumerable.Range(0, keys).Chunk(100))
        {
            var operations = batch.Select(static key => new { KV = new { Verb = "set", Key = $"app/{key}", Value = new byte[200] } });
            (await server.Api.Put("/v1/txn", JsonSerializer.Serialize(operations))).Expect(200);
        }
    }

    /// <summary>Returns blocking queries through the client once they are parked.</summary>
    private static async Task<Task<AgentResponse>[]> WatchAsync(
        VirtualCluster cluster, ClusterAgent client, ClusterAgent server, string path, int watchers = 1)
    {
        ulong index = (await server.Api.Get(path)).Expect(200).Index;
        Task<AgentResponse>[] waiting = [.. Enumerable.Range(0, watchers).Select(_ => client.Api.Get($"{path}&index={index}"))];
        await cluster.Delay(s_settleTime);
        Assert.DoesNotContain(waiting, static response => response.IsCompleted);
        return waiting;
    }

    private static async Task AssertCurrentAsync(ClusterAgent server, string path, Task<AgentResponse>[] waiting)
    {
        AgentResponse[] responses = await Task.WhenAll(waiting);
        AgentResponse expected = (await server.Api.Get(path)).Expect(200);
        Assert.All(responses, response => Assert.Equal((expected.Index, expected.Text), (response.Expect(200).Index, response.Text)));
    }
}
