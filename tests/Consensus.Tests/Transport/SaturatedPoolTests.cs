using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Consensus.Tests.Fakes;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>
/// Heartbeats, replication, elections and their timers work while no thread pool thread or socket thread is free. The real timers are
/// under test, so these tests cannot use virtual time.
/// </summary>
[Trait("Suite", "Long")]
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
            using var sockets = new BlockedSocketThread();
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
    public Task The_followers_replace_a_lost_leader() => OwnProcess.RunAsync(static () => ReplaceLeaderAsync());

    [Fact]
    public Task The_followers_replace_a_lost_leader_on_the_portable_platform() => OwnProcess.RunAsync(static () =>
    {
        Environment.SetEnvironmentVariable(CurrentPlatform.Variable, "portable");
        return ReplaceLeaderAsync();
    });

    /// <summary>The election needs new connections between the followers, with mutual TLS.</summary>
    private static async Task ReplaceLeaderAsync()
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        using TlsFiles files = TlsFiles.With(ca, certificate);
        await using LiveCluster cluster = await StartClusterAsync(
            files.Load(static settings => settings with { VerifyIncoming = true, VerifyServerHostname = true }));
        LiveServer leader = cluster.Leader;
        await SaturatedPool.RunAsync(() =>
        {
            using var sockets = new BlockedSocketThread();
            foreach (LiveServer follower in cluster.Others(leader)) follower.Port.Cut();
            Assert.True(leader.Transport.DisposeAsync().AsTask().IsCompleted);
            SaturatedPool.WaitUntil(() => !leader.IsLeader && cluster.Others(leader).Any(static server => server.IsLeader), "a new leader");
        });
    }

    private static async Task<LiveCluster> StartClusterAsync(TlsSource? tls = null)
    {
        BlockedSocketThread.Configure();
        LiveCluster cluster = await LiveCluster.StartInRealTimeAsync(Multiplier, tls, "a", "b", "c");
        await cluster.WriteAsync(0, 1);
        await cluster.ConvergeAsync(1);
        return cluster;
    }
}
