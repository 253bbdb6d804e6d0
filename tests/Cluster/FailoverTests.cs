using System.Globalization;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

public sealed class FailoverTests
{
    /// <summary>The number of seeds, which repeat the test on a loaded machine.</summary>
    private const string SeedsVariable = "CONSUL_FAST_FAILOVER_SEEDS";

    private static readonly string[] s_faults = ["kill", "pause", "partition"];

    public static TheoryData<int, string> Cases()
    {
        int count = int.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{s_faults.Length}", CultureInfo.InvariantCulture);
        TheoryData<int, string> cases = [];
        for (int seed = 0; seed < count; seed++) cases.Add(seed, s_faults[seed % s_faults.Length]);
        return cases;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public Task Write_through_a_client_survives_the_loss_of_the_leader(int seed, string fault) => VirtualCluster.RunAsync(seed, async cluster =>
    {
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(10);
        ClusterAgent[] servers = await cluster.StartServersAsync(3, "-hcl=performance { raft_multiplier = 1 }");
        ClusterAgent client = await cluster.StartClientAsync(servers);
        (await client.Api.Put("/v1/kv/before", "1")).Expect(200);
        await cluster.Delay(TimeSpan.FromSeconds(5));
        ClusterAgent leader = await cluster.FindLeaderAsync(servers[0]);

        if (fault == "kill") await leader.KillAsync();
        else if (fault == "pause") leader.Pause();
        else cluster.Network.Partition(leader);

        Assert.Equal("true", (await client.Api.Put("/v1/kv/during?cas=0", "2")).Expect(200).Text.Trim());
        Assert.NotSame(leader, await cluster.FindLeaderAsync(servers.First(server => server != leader)));

        cluster.Network.Heal();
        leader.Resume();
        if (!leader.IsRunning) await leader.StartAsync();
        foreach (ClusterAgent server in servers)
        {
            await cluster.UntilAsync(async () => (await server.Api.Get("/v1/kv/during?stale")).Status == 200, $"{server} to catch up");
            JsonElement entry = (await server.Api.Get("/v1/kv/during?stale")).Json[0];
            Assert.Equal(entry.GetProperty("CreateIndex").GetUInt64(), entry.GetProperty("ModifyIndex").GetUInt64());
            Assert.Equal("1", (await server.Api.Get("/v1/kv/before?stale&raw")).Text);
        }
    });
}
