namespace Consul.Fast.Cluster.Tests;

/// <summary>The size limit of the KV store, in a cluster whose servers have different limits.</summary>
public sealed class KvStoreLimitTests
{
    [Fact]
    public Task Only_the_leader_enforces_its_limit() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(
            3, "-hcl=performance { raft_multiplier = 1 }", "-hcl=limits { kv_max_store_size = 20000 }");
        ClusterAgent client = await cluster.StartClientAsync(servers), leader = await cluster.AgreeOnLeaderAsync(3);
        leader.Flags.Add("-hcl=limits { kv_max_store_size = 100000 }");
        (await leader.Api.Put("/v1/agent/reload")).Expect(200);
        leader.DiskDelay = TimeSpan.FromMilliseconds(50);
        string value = new('v', 10_000);

        AgentResponse[] responses = await Task.WhenAll(Enumerable.Range(0, 40).Select(n => client.Api.Put($"/v1/kv/job/{n}", value)));

        Assert.Equal((9, 31), (responses.Count(static each => each.Status == 200), responses.Count(static each => each.Status == 507)));
        Assert.Single(leader.Log.Split('\n'), static line => line.Contains("KV store is full", StringComparison.Ordinal));
        Assert.DoesNotContain("KV store is full", client.Log, StringComparison.Ordinal);
        await cluster.PutAsync(client, "last", "1");
        await cluster.UntilAppliedAsync("last", "1");

        await leader.KillAsync();
        await cluster.PutAsync(client, "last", "2");
        (await client.Api.Put("/v1/kv/new")).Expect(507);
        Assert.Equal(9, (await client.Api.Get("/v1/kv/job/?keys")).Expect(200).Json.GetArrayLength());
        string session = (await client.Api.Put("/v1/session/create", """{"NodeChecks":[]}""")).Expect(200).Json.GetProperty("ID").GetString()!;
        Assert.True((await client.Api.Put($"/v1/kv/lock?acquire={session}", "me")).Expect(200).Json.GetBoolean());
        (await client.Api.Delete("/v1/kv/job/?recurse")).Expect(200);
        (await client.Api.Put("/v1/kv/new", value)).Expect(200);
    });
}
