using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Node;

/// <summary>When leadership must move, and when it must not.</summary>
[Collection(nameof(AllocationTests))]
public class TransferTests
{
    [Fact]
    public async Task Leadership_transfers_to_the_target_without_losing_writes()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        string leader = await cluster.LeaderAsync();
        string target = cluster.Ids.Last(id => id != leader);
        await cluster.ProposeAsync(leader, 100);
        int sent = cluster.Network.Sent.Count;
        Assert.Null(await cluster[leader].Node.TransferLeadershipAsync(target));
        Assert.Equal(target, await cluster.LeaderAsync());
        // The transfer did not wait for an election timeout, which would have started an ordinary election.
        VoteRequest[] votes = [.. cluster.Network.Sent.Skip(sent).Select(s => s.Request).OfType<VoteRequest>()];
        Assert.NotEmpty(votes);
        Assert.All(votes, vote => Assert.True(vote.LeadershipTransfer));
        await cluster.ProposeAsync(target, 10, "after");
        await cluster.ConvergeAsync(110);
        Assert.Equal(RaftErrors.NotLeader, await cluster[leader].Node.TransferLeadershipAsync());
    }

    [Fact]
    public async Task The_leader_accepts_writes_after_a_failed_transfer()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        string leader = await cluster.LeaderAsync();
        cluster.Network.Lose = static (_, request) => request is TimeoutNowRequest;
        string? error = await cluster[leader].Node.TransferLeadershipAsync();
        Assert.StartsWith("failed to make TimeoutNow RPC to ", error, StringComparison.Ordinal);
        await cluster.ProposeAsync(leader, 5);
        // Writes are held during a transfer, and then appended in order.
        string away = cluster.Ids.First(id => id != leader);
        cluster.Network.CutOff(away);
        await cluster.ProposeAsync(leader, 5, "missed");
        cluster.Clock.Pause();
        ValueTask<string?> attempt = cluster[leader].Node.TransferLeadershipAsync(away);
        ValueTask<ProposalResult> held = cluster[leader].Node.ProposeAsync(SingleServer.Command("x"));
        ValueTask<ProposalResult> heldBarrier = cluster[leader].Node.BarrierAsync();
        cluster.Clock.Resume();
        ProposalResult barrier = await heldBarrier;
        ProposalResult write = await held;
        Assert.Equal((null, null, write.Index + 1), (write.Error, barrier.Error, barrier.Index));
        Assert.Equal("leadership transfer timeout", await attempt);
        await cluster.ProposeAsync(leader, 5, "again");
        cluster.Network.Rejoin(away);
        await cluster.ConvergeAsync(16);
    }

    [Fact]
    public async Task A_transfer_commits_earlier_writes_and_never_logs_later_writes()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        string leader = await cluster.LeaderAsync();
        await cluster.ProposeAsync(leader, 5);
        cluster.Clock.Pause();
        cluster[leader].Log.HoldSyncs();
        ValueTask<ProposalResult> earlier = cluster[leader].Node.ProposeAsync(SingleServer.Command("earlier"));
        ValueTask<string?> transfer = cluster[leader].Node.TransferLeadershipAsync();
        ValueTask<ProposalResult> later = cluster[leader].Node.ProposeAsync(SingleServer.Command("later"));
        cluster[leader].Log.ReleaseSyncs();
        cluster.Clock.Resume();
        Assert.Null((await earlier).Error);
        Assert.Null(await transfer);
        Assert.Equal(RaftErrors.NotLeader, (await later).Error);
        await cluster.ConvergeAsync(6);
    }

    [Fact]
    public async Task A_leader_whose_disk_hangs_transfers_leadership_and_returns_as_follower()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        string leader = await cluster.LeaderAsync();
        await cluster.ProposeAsync(leader, 10);
        await cluster.ConvergeAsync(10);
        cluster[leader].Log.HoldSyncs();
        ValueTask<ProposalResult> hanging = cluster[leader].Node.ProposeAsync(SingleServer.Command("hanging"));
        string[] rest = [.. cluster.Ids.Where(id => id != leader)];
        string second = await cluster.LeaderAsync(rest);
        Assert.Equal(RaftErrors.LeadershipLost, (await hanging).Error);
        await cluster.ProposeAsync(second, 10, "second");
        Assert.Equal(RaftRole.Follower, cluster[leader].Status.Role);
        ulong term = cluster[second].Status.Term;
        cluster[leader].Log.ReleaseSyncs();
        // The followers had the stalled write, so it was not lost, only unacknowledged.
        await cluster.ConvergeAsync(21);
        Assert.Equal(term, cluster[leader].Status.Term);
        Assert.Equal(second, await cluster.LeaderAsync());
    }

    [Fact]
    [Trait("Suite", "Long")]
    public async Task A_partitioned_or_restarted_follower_causes_no_election()
    {
        await using MemoryCluster cluster = await MemoryCluster.StartAsync("a", "b", "c");
        string leader = await cluster.LeaderAsync();
        ulong term = cluster[leader].Status.Term;
        string away = cluster.Ids.First(id => id != leader);
        cluster.Network.CutOff(away);
        await Until.True(() => cluster[away].Status.LeaderAddress.Length == 0);
        await cluster.ProposeAsync(leader, 5);
        int requestCount = cluster.Network.Sent.Count;
        await Until.True(() => cluster.Network.Sent.Skip(requestCount).Count(s => s.From == away) >= 6);
        cluster.Network.Rejoin(away);
        await cluster.ConvergeAsync(5);
        await cluster.StopAsync(away);
        await cluster.ProposeAsync(leader, 5, "stopped");
        await cluster.StartAsync(away);
        await cluster.ConvergeAsync(10);
        await Until.True(() => cluster[away].Status.LeaderId == leader);
        Assert.Equal(term, cluster[leader].Status.Term);
        Assert.Equal(RaftRole.Leader, cluster[leader].Status.Role);
        Assert.DoesNotContain(cluster.Network.Sent.Skip(requestCount), s => s.Request is VoteRequest);
    }
}
