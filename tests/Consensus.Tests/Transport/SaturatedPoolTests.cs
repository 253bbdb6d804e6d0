using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>Heartbeats, replication, elections and their timers work while no thread pool thread is free.</summary>
public sealed class SaturatedPoolTests
{
    /// <summary>Timeouts that a loaded machine does not exceed.</summary>
    private const int Multiplier = 3;

    [Fact]
    public Task The_leader_keeps_its_leadership_and_commits() => OwnProcess.RunAsync(static async () =>
    {
        await using LiveCluster cluster = await StartClusterAsync();
        LiveServer leader = cluster.Leader;
        RaftStatus before = leader.Node.Status;
        await SaturatedPool.RunAsync(() =>
        {
            // Longer than the lease and the longest heartbeat timeout.
            TimeSpan span = RaftTimings.ForMultiplier(Multiplier).Heartbeat * 2.5;
            long later = TimeProvider.System.GetTimestamp() + (long)(span.TotalSeconds * TimeProvider.System.TimestampFrequency);
            SaturatedPool.WaitUntil(() => cluster.Others(leader).All(server => server.Node.Status.LastContact > later), "later heartbeats");
            _ = leader.Node.ProposeAsync(SingleServer.Command("saturated")).AsTask();
            SaturatedPool.WaitUntil(() => leader.Node.Status.CommitIndex > before.CommitIndex, "a commit");
            Assert.True(leader.IsLeader);
            Assert.All(cluster.Servers, server => Assert.Equal(before.Term, server.Node.Status.Term));
        });
        await cluster.ConvergeAsync(2);
    });

    [Fact]
    public Task The_followers_replace_a_lost_leader() => OwnProcess.RunAsync(static async () =>
    {
        await using LiveCluster cluster = await StartClusterAsync();
        LiveServer leader = cluster.Leader;
        await SaturatedPool.RunAsync(() =>
        {
            Assert.True(leader.Transport.DisposeAsync().AsTask().IsCompleted);
            SaturatedPool.WaitUntil(() => !leader.IsLeader && cluster.Others(leader).Any(static server => server.IsLeader), "a new leader");
        });
    });

    private static async Task<LiveCluster> StartClusterAsync()
    {
        // The agent sets the same variable before it opens its first socket.
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
        LiveCluster cluster = await LiveCluster.StartAsync(Multiplier, "a", "b", "c");
        await cluster.WriteAsync(0, 1);
        await cluster.ConvergeAsync(1);
        return cluster;
    }
}
