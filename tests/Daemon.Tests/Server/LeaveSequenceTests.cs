using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Tests.Leader;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests how a server leaves its cluster before it stops.</summary>
public sealed class LeaveSequenceTests
{
    private readonly StubConsensus _raft = new() { Configuration = (Create("a", "b", "c"), 1) };
    private readonly ServerLookup _servers = new("dc1");
    private readonly ServerReadiness _readiness = new();
    private readonly LogLines _log = new();

    [Fact]
    public async Task Leader_transfers_leadership_and_waits_for_its_removal()
    {
        _raft.Lead(true);
        LeaveSequence leave = Leave();
        await leave.HandOverAsync();
        Assert.Equal(1, _raft.Transfers);
        Assert.Empty(_raft.Changes);
        Task removal = leave.AwaitRemovalAsync();
        _raft.Configuration = (Create("b", "c"), 2);
        await removal.WaitAsync(Until.Deadline);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Leader_removes_itself_when_the_transfer_fails()
    {
        _raft.Lead(true);
        _raft.TransferError = "cannot find peer";
        LeaveSequence leave = Leave();
        await leave.HandOverAsync();
        await leave.AwaitRemovalAsync();
        Assert.Equal(new ConfigurationChange(ConfigurationChangeKind.Remove, "a"), Assert.Single(_raft.Changes));
        Assert.Equal("Error: failed to transfer leadership, removing the server: error=cannot find peer", Assert.Single(_log.Lines));
    }

    [Fact]
    public async Task Leadership_is_not_transferred_when_a_server_is_too_old()
    {
        _servers.OnMemberEvent(new MemberEvent(MemberEventKind.Join, TestMembers.ServerMember("old", ("build", "1.5.3:"))));
        _raft.Lead(true);
        await Leave().HandOverAsync();
        Assert.Equal(0, _raft.Transfers);
        Assert.Single(_raft.Changes);
    }

    [Fact]
    public async Task Stopping_leader_remains_a_voter_and_serves_again_when_the_transfer_fails()
    {
        foreach (string id in (string[])["b", "c"])
            _servers.OnMemberEvent(new MemberEvent(MemberEventKind.Join, TestMembers.ServerMember(id, ("id", id))));
        _raft.Lead(true);
        _raft.TransferError = "cannot find peer";
        await Leave().StepDownAsync(static (_, _) => Task.FromResult(true));
        Assert.Empty(_raft.Changes);
        Assert.False(_readiness.IsHandingOver);
        Assert.Equal("Warning: failed to transfer leadership before stopping: error=cannot find peer", Assert.Single(_log.Lines));
    }

    [Fact]
    public async Task Lone_server_just_leaves()
    {
        _raft.Configuration = (Create("a"), 1);
        _raft.Lead(true);
        LeaveSequence leave = Leave();
        await leave.HandOverAsync();
        await leave.AwaitRemovalAsync();
        Assert.Equal(0, _raft.Transfers);
        Assert.Empty(_raft.Changes);
    }

    [Fact]
    public async Task Follower_that_is_not_removed_logs_a_warning()
    {
        LeaveSequence leave = Leave();
        await leave.HandOverAsync();
        await leave.AwaitRemovalAsync().WaitAsync(Until.Deadline);
        Assert.Equal("Warning: failed to leave raft configuration gracefully, timeout", Assert.Single(_log.Lines));
    }

    private static ClusterConfiguration Create(params string[] ids) =>
        new([.. ids.Select(static id => new RaftServer(Suffrage.Voter, id, $"{id}:8300"))]);

    private LeaveSequence Leave() => new(_raft, _servers, _readiness, "a", TimeProvider.System, _log);
}
