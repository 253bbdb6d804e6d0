using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Tests.Fakes;

namespace Consul.Fast.Consensus.Tests.Core;

/// <summary>Each server counts once toward a quorum, whichever addresses it replies from. The core under test is a, of five voters.</summary>
public sealed class ReusedAddressTests
{
    private static readonly ClusterConfiguration Five = CoreFixture.Cluster("a", "b", "c", "d", "e");

    /// <summary>Replies in order, each as the addressee and the host that replied, and whether they make a quorum with a.</summary>
    public static TheoryData<string, bool> Replies => new()
    {
        { "b@b c@c", true },
        { "b@c c@b", true }, // exchanged addresses
        { "b@x c@y", true }, // new addresses
        { "b@a c@c", false }, // a itself
        { "b@c c@c", false },
        { "c@c b@c c@c b@c", false },
        { "b@c c@c d@d", true }, // the shared address still counts once
        { "b@c c@c b@b", true }, // b is found
    };

    [Theory]
    [InlineData("a", "a", true)]
    [InlineData("a", "", true)]
    [InlineData("a", "b", false)]
    [InlineData("a", "unknown", false)]
    [InlineData("replica", "a", false)]
    [InlineData("unlisted", "a", true)]
    public void Listed_server_rejects_requests_for_another(string server, string addressee, bool isAccepted)
    {
        ClusterConfiguration configuration = new([.. Five.Servers, new RaftServer(Suffrage.NonVoter, "replica", "replica:8300")]);
        RaftCore core = new CoreFixture(CoreFixture.Holding(configuration, 1), server).Core;
        Assert.Equal(isAccepted, core.Addressees.TryAccept(addressee, isFromLeader: true));
        Assert.True(new CoreFixture(id: server).Core.Addressees.TryAccept(addressee, isFromLeader: true));
    }

    [Theory]
    [MemberData(nameof(Replies))]
    public void Pre_votes_count_once(string replies, bool isQuorum)
    {
        CoreFixture fixture = new(CoreFixture.Holding(Five, 1));
        fixture.Elapse(TimeSpan.FromSeconds(2));
        Reply(fixture, replies, fixture.Sent[^1].Request, new PreVoteResponse(1, Granted: true));
        Assert.Equal(isQuorum ? RaftRole.Candidate : RaftRole.Follower, fixture.Core.Role);
    }

    [Theory]
    [MemberData(nameof(Replies))]
    public void Votes_count_once(string replies, bool isQuorum)
    {
        CoreFixture fixture = new(CoreFixture.Holding(Five, 1));
        fixture.Stand();
        fixture.CompleteWrites();
        Reply(fixture, replies, fixture.Sent[^1].Request, new VoteResponse(2, Granted: true));
        Assert.Equal(isQuorum ? RaftRole.Leader : RaftRole.Candidate, fixture.Core.Role);
    }

    [Theory]
    [MemberData(nameof(Replies))]
    public void Stored_entries_count_once(string replies, bool isQuorum)
    {
        CoreFixture fixture = CreateLeader();
        Reply(fixture, replies, FindEntries(fixture), new AppendResponse(2, 1, Success: true));
        Assert.Equal(isQuorum ? 2ul : 0ul, fixture.Core.CommitIndex);
    }

    [Theory]
    [MemberData(nameof(Replies))]
    public void Installed_snapshots_count_once(string replies, bool isQuorum)
    {
        CoreFixture fixture = CreateLeader();
        Reply(fixture, replies, new InstallSnapshotRequest(2, "a:8300", 2, 2, new(Five, 1)), new InstallSnapshotResponse(2, Success: true));
        Assert.Equal(isQuorum ? 2ul : 0ul, fixture.Core.CommitIndex);
    }

    [Theory]
    [MemberData(nameof(Replies))]
    public void Confirmations_of_leadership_count_once(string replies, bool isQuorum)
    {
        CoreFixture fixture = CreateLeader();
        fixture.Step(static (core, now) => core.VerifyLeader(now));
        Reply(fixture, replies, Heartbeat(fixture) with { Round = 1 }, new AppendResponse(2, 1, Success: true));
        Assert.Equal(isQuorum ? 1ul : 0ul, fixture.Core.VerifiedRound);
    }

    [Theory]
    [MemberData(nameof(Replies))]
    public void Contacts_count_once_toward_the_lease(string replies, bool isQuorum)
    {
        CoreFixture fixture = CreateLeader();
        for (int i = 0; i < 20; i++)
        {
            Reply(fixture, replies, Heartbeat(fixture), new AppendResponse(2, 1, Success: true));
            fixture.Elapse(TimeSpan.FromMilliseconds(100));
        }

        Assert.Equal(isQuorum ? RaftRole.Leader : RaftRole.Follower, fixture.Core.Role);
    }

    [Fact]
    public void Peer_that_is_found_at_another_address_must_acknowledge_its_entries_again()
    {
        CoreFixture fixture = CreateLeader();
        (RaftRequest entries, AppendResponse success) = (FindEntries(fixture), new(2, 1, Success: true));
        Reply(fixture, "b@c", entries, success);
        Reply(fixture, "b@b", Heartbeat(fixture), success);
        Reply(fixture, "c@c", entries, success);
        Assert.Equal(0ul, fixture.Core.CommitIndex);
        Reply(fixture, "b@b", entries, success);
        Assert.Equal(2ul, fixture.Core.CommitIndex);
    }

    [Fact]
    public void Request_that_reached_its_sender_is_retried()
    {
        CoreFixture fixture = CreateLeader();
        RaftRequest entries = FindEntries(fixture);
        fixture.Sent.Clear();
        Reply(fixture, "b@a", entries, new AppendResponse(2, 1, Success: true));
        fixture.Elapse(TimeSpan.FromMilliseconds(50));
        Assert.Contains(fixture.Sent, static sent => sent is ("b", AppendRequest { Count: 1 }));
    }

    [Fact]
    public void Server_at_the_address_of_a_former_candidate_cannot_stand_in_the_same_term()
    {
        CoreFixture fixture = new(CoreFixture.Holding(Five, 1));
        Assert.True(fixture.RequestVote(new VoteRequest(2, "b:8300", 1, 1)).Granted);
        Assert.Equal(new PreVoteResponse(2, Granted: false), fixture.RequestPreVote(new PreVoteRequest(2, "b:8300", 1, 1)));
        Assert.True(fixture.RequestPreVote(new PreVoteRequest(3, "b:8300", 1, 1)).Granted);
    }

    private static CoreFixture CreateLeader() => CoreFixture.Leader("b", "c", "d", "e");

    private static RaftRequest FindEntries(CoreFixture fixture) =>
        fixture.Sent.First(static sent => sent.Request is AppendRequest { Count: 1 }).Request;

    private static AppendRequest Heartbeat(CoreFixture fixture) => CoreFixture.Heartbeat(2, "a") with { SentAt = fixture.Now };

    private static void Reply(CoreFixture fixture, string replies, RaftRequest request, RaftResponse response)
    {
        foreach (string[] reply in replies.Split(' ').Select(static reply => reply.Split('@')))
            fixture.Step((core, now) => core.OnResponse(now, reply[0], CoreFixture.Address(reply[1]), request, response));
    }
}
