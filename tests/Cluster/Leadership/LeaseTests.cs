namespace Consul.Fast.Cluster.Tests;

/// <summary>A leader serves requests from its own state only while no other server can be the leader.</summary>
public sealed class LeaseTests
{
    /// <summary>The leader is also cut off, so that it cannot learn of its successor before it has routed the requests.</summary>
    [Fact]
    public Task Resumed_leader_serves_no_old_value_and_accepts_no_deleted_token() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3, AclCluster.Flag);
        (ClusterAgent frozen, ClusterAgent other) = (servers[0], servers[1]);
        (string accessor, string secret) = await AclCluster.CreateTokenAsync(frozen, "key_prefix \"\" { policy = \"read\" }");
        (await frozen.Api.Get($"/v1/kv/before?token={secret}")).Expect(200);

        frozen.Pause();
        cluster.Network.Partition(frozen);
        await cluster.UntilAsync(() => Task.FromResult(servers[1..].Any(static each => each.Server.ConsistentReadReady)), "a successor");
        await cluster.PutAsync(other, "before", "2");
        (await other.Api.Delete($"/v1/acl/token/{accessor}")).Expect(200);
        Assert.True(frozen.Server.ConsistentReadReady);
        Assert.Equal(0ul, frozen.Server.VersionToRead(allowStale: false));
        Assert.NotEqual(0ul, frozen.Server.VersionToRead(allowStale: true));

        Task<AgentResponse> value = frozen.Api.Get("/v1/kv/before?raw"), denied = frozen.Api.Get($"/v1/kv/before?token={secret}");
        frozen.Resume();
        await cluster.Delay(TimeSpan.FromSeconds(1));
        cluster.Network.Heal();
        Assert.Equal("2", (await value).Expect(200).Text);
        (await denied).Expect(403);
    });

    [Fact]
    public Task Slow_disks_and_a_slow_network_delay_no_read() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3);
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(50);
        foreach (ClusterAgent server in servers) server.DiskDelay = TimeSpan.FromSeconds(3);
        Task write = cluster.PutAsync(servers[0], "slow", "1");
        for (int n = 0; n < 100; n++)
        {
            await cluster.Delay(TimeSpan.FromMilliseconds(25));
            Assert.NotEqual(0ul, servers[0].Server.VersionToRead(allowStale: false));
        }

        await write;
    });

    [Fact]
    public Task Reads_continue_during_a_transfer_to_a_frozen_server() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3);
        servers[1].Pause();
        ValueTask<string?> transfer = servers[0].Server.Consensus.TransferLeadershipAsync(servers[1].ReadNodeId());
        await cluster.Delay(TimeSpan.FromMilliseconds(100));
        Assert.False(servers[0].Server.Consensus.HasLease);
        (await servers[0].Api.Get("/v1/kv/before")).Expect(200);
        Assert.False(transfer.IsCompleted);

        Assert.NotNull(await transfer);
        await cluster.UntilAsync(() => Task.FromResult(servers[0].Server.Consensus.HasLease), "a new lease");
        servers[1].Resume();
    });
}
