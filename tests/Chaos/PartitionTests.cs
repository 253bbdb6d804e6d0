using Consul.Fast.Chaos.Tests.Checks;
using Consul.Fast.Chaos.Tests.Lab;
using Consul.Fast.Chaos.Tests.Load;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests;

/// <summary>Symmetric and one-way network partitions between servers.</summary>
public sealed class PartitionTests(ITestOutputHelper output)
{
    private const int Seed = 20260803;
    /// <summary>A server removed by dead server cleanup would take most of a minute to rejoin.</summary>
    private const string Settings = "\"autopilot\":{\"cleanup_dead_servers\":false}";
    private const string Consistent = "/v1/kv/none?consistent";

    [LabFact]
    public Task Leader_partitioned_with_its_clients_loses_no_acknowledged_write() => With(3, "leader-cut-off", async (cluster, load, leader) =>
    {
        LabServer[] others = [.. cluster.Servers.Where(server => server != leader)];
        cluster.CutOff([leader]);
        await IsRejected(leader, Consistent);
        await IsRejected(leader, "/v1/kv/none");
        Reply write = await leader.Http.Put("/v1/kv/minority", "x");
        Assert.False(write.Is(200), $"the minority acknowledged a write: {write}");
        Assert.True((await leader.Http.Get("/v1/kv/none?stale")).Is(404), "the minority answers stale reads");

        LabServer successor = await cluster.WaitForLeader(others);
        await Progress(load);
        Assert.NotEqual(leader, successor);
        cluster.Network.HealAll();
    });

    [LabFact]
    public Task Leader_in_a_minority_of_two_of_five_is_replaced() => With(5, "two-of-five", async (cluster, load, leader) =>
    {
        LabServer[] minority = [leader, cluster.Servers.First(server => server != leader)];
        cluster.CutOff(minority);
        foreach (LabServer server in minority) await IsRejected(server, Consistent);
        await cluster.WaitForLeader([.. cluster.Servers.Except(minority)]);
        await Progress(load);
        cluster.Network.HealAll();
    });

    /// <summary>The follower receives no heartbeats, but the other servers still know the leader.</summary>
    [LabFact]
    [Trait("Suite", "Timed")]
    public Task Follower_that_misses_heartbeats_causes_no_election() => With(3, "deaf-follower", async (cluster, load, leader) =>
    {
        // In Consul the follower keeps starting elections, and each one forces the leader to step down.
        if (LabMachine.TestsReference) return;
        long term = (await leader.RaftAsync())!.Term;
        LabServer deaf = cluster.Servers.First(server => server != leader);
        cluster.Network.Drop(leader.Index, deaf.Index);
        await Progress(load, 60);
        cluster.Network.HealAll();
        await cluster.WaitForVoters();
        RaftState after = (await leader.RaftAsync())!;
        Assert.Equal((true, term), (after.IsLeader, after.Term));
    });

    /// <summary>The leader still receives the other servers' messages, which must not prevent it from stepping down.</summary>
    [LabFact]
    public Task Leader_whose_messages_are_dropped_is_replaced() => With(3, "silent-leader", async (cluster, load, leader) =>
    {
        LabServer[] others = [.. cluster.Servers.Where(server => server != leader)];
        foreach (LabServer other in others) cluster.Network.Drop(leader.Index, other.Index);
        await IsRejected(leader, Consistent);
        await cluster.WaitForLeader(others);
        await Progress(load);
        cluster.Network.HealAll();
    });

    private async Task With(int servers, string name, Func<LabCluster, ClientLoad, LabServer, Task> test)
    {
        var journal = new TestJournal(output, name);
        await journal.RunAsync(async () =>
        {
            using LabCluster cluster = await LabCluster.StartAsync(servers, journal, Settings);
            using var load = new ClientLoad(cluster.Servers, journal, Seed);
            LabServer leader = await cluster.WaitForLeader();
            await Progress(load);
            journal.Note($"{leader.Name} leads");
            await test(cluster, load, leader);
            journal.Note("healed");
            await FinalChecks.AllWell(cluster, load);
        });
    }

    /// <summary>The default target is low, because clients stall for a long time on servers that have no leader.</summary>
    private static Task Progress(ClientLoad load, int writes = 30)
    {
        int before = load.Records.CompletedWrites;
        return Until.True(() => load.Records.CompletedWrites >= before + writes, $"{writes} writes");
    }

    /// <summary>
    /// A leader that has lost its followers takes a moment to notice, and then holds RPCs while it waits for a new leader.
    /// </summary>
    private static async Task IsRejected(LabServer server, string path)
    {
        using var longTimeout = new LabHttp(server.Address, TimeSpan.FromSeconds(15));
        await Until.True(async () => (await longTimeout.Get(path)).Is(500), $"{server.Name} refuses {path}");
    }
}
