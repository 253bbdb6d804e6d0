using System.Net;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Clusters heal after servers change their addresses or lose their data, although no server may count as another.</summary>
public sealed class HealingTests
{
    private const string Compact = """-hcl=raft_snapshot_threshold = 10 raft_snapshot_interval = "1s" raft_trailing_logs = 2""";

    /// <summary>The servers keep their names, unlike those of <see cref="MovedServerTests"/>.</summary>
    [Theory]
    [InlineData(4, 5, 6)]
    [InlineData(2, 3, 1)]
    public Task All_servers_return_at_other_addresses(params int[] hosts) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        await cluster.StartVotersAsync(3);
        ClusterAgent[] servers = cluster.RunningServers();
        await servers.KillAllAsync();
        foreach ((ClusterAgent server, int host) in servers.Zip(hosts))
            await cluster.StartAtAsync(server, ServerMoves.Host(host), $"-retry-join={ServerMoves.Host(hosts[0])}");
        await cluster.UntilHealedAsync();
    });

    /// <summary>The leader of five servers keeps its quorum meanwhile, and the leader of three does not.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public Task Two_followers_exchange_their_addresses(int count) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(count);
        await servers[1..3].KillAllAsync();
        await cluster.StartAtAsync(servers[1], servers[2].Address);
        await cluster.StartAtAsync(servers[2], servers[1].Address);
        await cluster.PutAsync(servers[0], "meanwhile", "1");
        await cluster.UntilHealedAsync();
    });

    [Fact]
    public Task Each_server_in_turn_takes_the_address_that_was_freed_last() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        IPAddress free = ServerMoves.Host(9);
        foreach (ClusterAgent server in await cluster.StartVotersAsync(3))
        {
            await server.TerminateAsync();
            await cluster.StartAtAsync(server, free);
            await cluster.UntilHealedAsync();
            free = server.Address;
        }
    });

    /// <summary>If the server with the data restarts too, it needs the vote of a wiped server.</summary>
    [Theory]
    [InlineData(1, true, false)]
    [InlineData(1, false, false)]
    [InlineData(2, true, false)]
    [InlineData(2, false, false)]
    [InlineData(2, true, true)]
    [InlineData(2, false, true)]
    public Task Wiped_servers_return_at_their_addresses(int count, bool keepsIds, bool leaderRestarts) =>
        VirtualCluster.RunAsync(seed: 0, async cluster =>
        {
            ClusterAgent[] servers = await cluster.StartVotersAsync(3);
            ClusterAgent[] wiped = servers[^count..];
            await (leaderRestarts ? servers : wiped).KillAllAsync();
            if (leaderRestarts) await servers[0].StartAsync();
            foreach (ClusterAgent server in wiped) await server.Wipe(keepsIds).StartAsync();
            await cluster.UntilHealedAsync();
        });

    [Fact]
    public Task Wiped_servers_with_new_IDs_install_a_snapshot_that_lists_their_predecessors() =>
        VirtualCluster.RunAsync(seed: 0, async cluster =>
        {
            ClusterAgent[] servers = await cluster.StartVotersAsync(3, Compact);
            for (int n = 0; n < 20; n++) await cluster.PutAsync(servers[0], $"many/{n}", "1");
            await cluster.UntilAsync(() => Task.FromResult(servers[0].Server.Consensus.Status.LastSnapshotIndex > 20), "a snapshot");
            await servers[1..].KillAllAsync();
            foreach (ClusterAgent server in servers[1..]) await server.Wipe(keepsId: false).StartAsync();
            await cluster.UntilHealedAsync();
        });

    /// <summary>
    /// Each replies for the other, although the first entry lists its own ID. If they stopped there, they would be a quorum with a part of
    /// the log. The log needs several requests, and the slow disks keep those apart.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public Task Wiped_servers_with_their_old_IDs_return_at_exchanged_addresses(int seed) => VirtualCluster.RunAsync(seed, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3);
        for (int n = 0; n < 200; n++) await cluster.PutAsync(servers[0], "last", $"{n}");
        await servers[1..].KillAllAsync();
        ClusterAgent[] wiped = await Task.WhenAll(
            cluster.StartAtAsync(servers[1].Wipe(keepsId: true), servers[2].Address),
            cluster.StartAtAsync(servers[2].Wipe(keepsId: true), servers[1].Address));
        foreach (ClusterAgent server in wiped) server.DiskDelay = TimeSpan.FromMilliseconds(20);
        await cluster.UntilHealedAsync();
        await cluster.UntilAppliedAsync("last", "199");
    });

    [Fact]
    public Task Survivors_at_exchanged_addresses_recover_with_a_peers_file() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3);
        await servers.KillAllAsync();
        (ClusterAgent Server, ClusterAgent Former)[] moves = [(servers[1], servers[2]), (servers[2], servers[1])];
        string peers = string.Join(
            ',', moves.Select(static move => $$"""{"id":"{{move.Server.ReadNodeId()}}","address":"{{move.Former.Address}}:8300"}"""));
        foreach ((ClusterAgent server, ClusterAgent former) in moves)
        {
            await File.WriteAllTextAsync(Path.Combine(server.DataDirectory, "raft", "peers.json"), $"[{peers}]");
            await cluster.StartAtAsync(server, former.Address);
        }

        await cluster.UntilHealedAsync();
    });
}
