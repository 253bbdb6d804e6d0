using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Gossip.Membership;
using static Consul.Fast.Daemon.Tests.Leader.AutopilotFixture;

namespace Consul.Fast.Daemon.Tests.Leader;

public sealed class ServerMembershipTests
{
    [Fact]
    public async Task Adding_an_existing_server_changes_nothing()
    {
        await using var fixture = new AutopilotFixture();
        Assert.Null(await fixture.AddAsync(fixture.Local));
        Assert.Empty(fixture.Raft.ChangesSoFar);
        Assert.False(fixture.Membership.PruneRequests.TryPeek(out _));
    }

    [Fact]
    public async Task Adding_a_server_triggers_dead_server_cleanup()
    {
        await using var fixture = new AutopilotFixture();
        Assert.Null(await fixture.AddAsync(fixture.Join(2)));
        Assert.Equal([$"AddNonVoter {GetId(2)} {GetAddress(2)}"], fixture.Raft.ChangesSoFar);
        Assert.True(fixture.Membership.PruneRequests.TryPeek(out _));
    }

    [Fact]
    public async Task Voter_stays_a_voter_when_its_address_changes()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2, 3);
        Assert.Null(await fixture.AddAsync(fixture.Join(GetServer(2, ip: "10.0.0.99"))));
        Assert.Equal([$"AddVoter {GetId(2)} 10.0.0.99:8300"], fixture.Raft.ChangesSoFar);
    }

    [Fact]
    public async Task Server_at_the_address_of_another_replaces_it()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2, 3);
        Assert.Null(await fixture.AddAsync(fixture.Join(GetServer(4, name: "s3", ip: "10.0.0.3"))));
        Assert.Equal([$"Remove {GetId(3)}", $"AddNonVoter {GetId(4)} {GetAddress(3)}"], fixture.Raft.ChangesSoFar);
    }

    [Fact]
    public async Task Replacement_that_would_lose_quorum_is_rejected()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2);
        Assert.Equal(
            "Preventing server addition that would require removal of too many servers and cause cluster instability",
            await fixture.AddAsync(fixture.Join(GetServer(4, name: "s2", ip: "10.0.0.2"))));
        Assert.Empty(fixture.Raft.ChangesSoFar);
    }

    [Fact]
    public async Task Raft_errors_are_returned_to_the_caller()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2, 3);
        fixture.Raft.Rejection = RaftErrors.LeadershipLost;
        Assert.Equal(RaftErrors.LeadershipLost, await fixture.AddAsync(fixture.Join(5)));
        Assert.Equal(
            $"error removing server \"{GetId(3)}\" with duplicate address \"10.0.0.3:8300\": {RaftErrors.LeadershipLost}",
            await fixture.AddAsync(fixture.Join(GetServer(4, name: "s3", ip: "10.0.0.3"))));
        Assert.Equal(RaftErrors.LeadershipLost, await fixture.Membership.RemoveServerAsync(GetId(2)));
    }

    [Fact]
    public async Task Second_server_in_bootstrap_mode_is_not_added()
    {
        await using var fixture = new AutopilotFixture();
        fixture.Join(GetServer(1, bootstrap: true));
        Assert.Null(await fixture.AddAsync(fixture.Join(GetServer(2, bootstrap: true))));
        Assert.Empty(fixture.Raft.ChangesSoFar);
        Assert.Null(await fixture.AddAsync(fixture.Join(GetServer(3))));
        Assert.Single(fixture.Raft.ChangesSoFar);
    }

    [Fact]
    public async Task Server_is_removed_once()
    {
        await using var fixture = new AutopilotFixture();
        fixture.AddVoters(2);
        Assert.True(ServerTags.TryRead(GetServer(2), out ServerTags tags));
        Assert.Null(await fixture.Membership.RemoveAsync("s2", tags));
        Assert.Null(await fixture.Membership.RemoveAsync("s2", tags));
        Assert.Equal([$"Remove {GetId(2)}"], fixture.Raft.ChangesSoFar);
    }

    /// <summary>A server that rejoined under a new name must not be mistaken for its old, failed member entry.</summary>
    [Theory]
    [InlineData(MemberStatus.Failed, MemberStatus.Alive, "alive", "s2b")]
    [InlineData(MemberStatus.Alive, MemberStatus.Failed, "alive", "s2")]
    [InlineData(MemberStatus.Left, MemberStatus.Leaving, "alive", "s2b")]
    [InlineData(MemberStatus.Left, MemberStatus.Failed, "failed", "s2b")]
    [InlineData(MemberStatus.Left, MemberStatus.None, "left", "s2")]
    public async Task Healthier_of_two_members_with_the_same_id_is_used(MemberStatus first, MemberStatus second, string status, string name)
    {
        await using var fixture = new AutopilotFixture();
        fixture.Join(GetServer(2, first));
        fixture.Join(GetServer(2, second, name: "s2b"));
        PoolServer server = fixture.Pool.Read().Single(static s => s.Tags.Id == GetId(2));
        Assert.Equal((status, name), (server.Known.Status, server.Known.Name));
    }

    [Fact]
    public async Task Clients_and_members_without_server_tags_are_ignored()
    {
        await using var fixture = new AutopilotFixture();
        fixture.Join(GetServer(2) with { Tags = [new("role", "node"), new("dc", "dc1")] });
        fixture.Join(GetServer(3) with { Tags = [new("role", "consul"), new("dc", "dc1")] });
        Assert.Equal(["s1"], fixture.Pool.Read().Select(static s => s.Tags.Name));
    }
}
