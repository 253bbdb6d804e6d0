using System.Net;
using System.Text;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>Tests complete gossip nodes over loopback sockets.</summary>
public sealed class GossipNodeTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly NodeFixture _fixture = new(output);

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync() => await _fixture.StopAsync();

    [Fact]
    public async Task Joined_nodes_see_each_other_and_their_tags()
    {
        GossipNode[] nodes = await _fixture.PoolAsync(3);
        foreach (GossipNode node in nodes)
        {
            Assert.Equal(["a", "b", "c"], node.Members.Select(static member => member.Name));
            Assert.Equal(["a", "b", "c"], node.Members.Select(static member => member.Tag("zone")));
        }

        Assert.Equal("3", (await NodeFixture.InTime(nodes[0].StatisticsAsync(), "StatisticsAsync"))["members"]);
    }

    [Fact]
    public async Task Join_to_a_closed_port_fails()
    {
        GossipNode node = await _fixture.StartAsync(NodeFixture.Options("a"));
        IPEndPoint closed = Loopback.ClosedPort();
        JoinReport report = await NodeFixture.InTime(node.JoinAsync([new JoinAddress(closed)]), "join");
        JoinFailure failure = Assert.Single(report.Failures);
        Assert.Equal((0, closed), (report.Joined, failure.Address));
        Assert.Equal($"dial tcp {closed}: connect: connection refused", failure.Reason);
    }

    [Fact]
    public async Task Events_reach_all_members_and_queries_get_responses()
    {
        GossipNode[] nodes = await _fixture.PoolAsync(3);
        Assert.Null(
            await NodeFixture.InTime(nodes[0].FireEventAsync("deploy", NodeFixture.Bytes("v2"), canCoalesce: false), "FireEventAsync"));
        foreach (GossipNode node in nodes)
        {
            UserPoolEvent fired = await NodeFixture.EventAsync<UserPoolEvent>(node, static e => e.Name == "deploy");
            Assert.Equal("v2", Encoding.UTF8.GetString(fired.Payload.Span));
        }

        PoolQuery? query = await NodeFixture.InTime(nodes[1].QueryAsync(new PoolQueryRequest("load", default) { Tags = [new("zone", "^[ac]$")], WantsAck = true }), "QueryAsync");
        Assert.NotNull(query);
        foreach (GossipNode node in new[] { nodes[0], nodes[2] })
        {
            QueryPoolEvent requested = await NodeFixture.EventAsync<QueryPoolEvent>(node, static e => e.Name == "load");
            Assert.Equal("b", requested.From);
            Assert.Null(await NodeFixture.InTime(requested.RespondAsync(NodeFixture.Bytes("0.5")), "RespondAsync"));
            Assert.NotNull(await NodeFixture.InTime(requested.RespondAsync(NodeFixture.Bytes("0.5")), "RespondAsync"));
        }

        await Until.True(() => query.Responses.Count >= 2 && query.Acks.Count >= 2);
        // The end of the node ends the query, long before its timeout.
        await nodes[1].DisposeAsync();
        using var limit = new CancellationTokenSource(Until.Deadline);
        HashSet<string> responses = [];
        await foreach (PoolQueryResponse response in query.Responses.ReadAllAsync(limit.Token)) responses.Add(response.From);
        Assert.Equal(["a", "c"], responses.Order());
        List<string> acks = [];
        await foreach (string ack in query.Acks.ReadAllAsync(limit.Token)) acks.Add(ack);
        Assert.Equal(["a", "c"], acks.Order());
    }

    [Fact]
    public async Task Query_ends_at_its_timeout()
    {
        GossipNode[] nodes = await _fixture.PoolAsync(2);
        var request = new PoolQueryRequest("load", default) { Timeout = TimeSpan.FromMilliseconds(100), WantsAck = true };
        PoolQuery? query = await NodeFixture.InTime(nodes[0].QueryAsync(request), "QueryAsync");
        Assert.False(await NodeFixture.InTime(query!.Responses.WaitToReadAsync().AsTask(), "the end of the responses"));
        await NodeFixture.InTime(query.Acks.ReadAllAsync().ToListAsync().AsTask(), "the end of the acks");
    }

    [Fact]
    public async Task A_stopped_node_is_marked_failed_and_can_be_pruned()
    {
        GossipNode[] nodes = await _fixture.PoolAsync(
            3, change: static options => options with { Swim = options.Swim with { SuspicionMult = 30 } });
        await nodes[2].DisposeAsync();
        await Until.True(() => NodeFixture.GetStatus(nodes[0], "c") == MemberStatus.Failed, "failure seen by a");
        await Until.True(() => NodeFixture.GetStatus(nodes[1], "c") == MemberStatus.Failed, "failure seen by b");
        Assert.True(await NodeFixture.InTime(nodes[0].ForceLeaveAsync("c", prune: true), "ForceLeaveAsync"));
        await Until.True(() => NodeFixture.GetStatus(nodes[1], "c") == MemberStatus.None, "pruned");
    }

    [Fact]
    public async Task A_node_that_leaves_is_left_not_failed()
    {
        GossipNode[] nodes = await _fixture.PoolAsync(3);
        Assert.True(await NodeFixture.InTime(nodes[1].LeaveAsync(), "LeaveAsync"));
        await nodes[1].DisposeAsync();
        await Until.True(() => NodeFixture.GetStatus(nodes[0], "b") == MemberStatus.Left, "left at a");
        await Until.True(() => NodeFixture.GetStatus(nodes[2], "b") == MemberStatus.Left, "left at c");
    }

    [Fact]
    public async Task New_tags_spread()
    {
        GossipNode[] nodes = await _fixture.PoolAsync(2);
        Assert.True(await NodeFixture.InTime(nodes[0].UpdateTagsAsync([new("zone", "moved")]), "UpdateTagsAsync"));
        await Until.True(() => nodes[1].Members[0].Tag("zone") == "moved", "new tags");
        Assert.False(await NodeFixture.InTime(nodes[0].UpdateTagsAsync([new("zone", new string('x', 600))]), "UpdateTagsAsync"));
    }

    [Fact]
    public async Task Keys_are_rotated_through_the_pool()
    {
        GossipKey first = GossipKey.Generate(), second = GossipKey.Generate(16);
        GossipNode[] nodes = await _fixture.PoolAsync(3, () => new Keyring(first));
        GossipNode stranger = await _fixture.StartAsync(NodeFixture.Options("z"));
        Assert.Equal(0, (await NodeFixture.JoinAsync(stranger, nodes[0])).Joined);

        Assert.Equal(0, (await NodeFixture.InTime(nodes[0].InstallKeyAsync(second), "InstallKeyAsync"))!.Errors);
        Assert.Equal(0, (await NodeFixture.InTime(nodes[1].UseKeyAsync(second), "UseKeyAsync"))!.Errors);
        Assert.Equal(0, (await NodeFixture.InTime(nodes[2].RemoveKeyAsync(first), "RemoveKeyAsync"))!.Errors);
        KeyReport list = (await NodeFixture.InTime(nodes[0].ListKeysAsync(), "ListKeysAsync"))!;
        Assert.Equal(3, list.ResponseCount);
        Assert.Equal(3, Assert.Single(list.PrimaryKeys, pair => pair.Key == second.ToBase64()).Value);
        Assert.DoesNotContain(first.ToBase64(), list.Keys.Keys);
    }

    [Fact]
    public async Task A_restarted_node_rejoins_from_its_snapshot()
    {
        string path = Path.Combine(Path.GetTempPath(), $"gossip-snapshot-{Guid.NewGuid():N}");
        try
        {
            GossipNode first = await _fixture.StartAsync(NodeFixture.Options("a"));
            IPEndPoint bind = new(Loopback.PrivateAddress(), 0);
            GossipNode second = await _fixture.StartAsync(NodeFixture.Options("b") with { SnapshotPath = path, Bind = bind });
            Assert.Equal(1, (await NodeFixture.JoinAsync(second, first)).Joined);
            await Until.True(() => second.Members.Count == 2, "joined");
            await second.DisposeAsync();
            GossipNode again = await _fixture.StartAsync(NodeFixture.Options("b") with { SnapshotPath = path, Bind = second.Bound });
            await Until.True(() => NodeFixture.GetStatus(again, "a") == MemberStatus.Alive, "rejoined");
            await Until.True(() => NodeFixture.GetStatus(first, "b") == MemberStatus.Alive, "seen again");

            Assert.True(await NodeFixture.InTime(again.LeaveAsync(), "LeaveAsync"));
            await again.DisposeAsync();
            Assert.Contains("leave\n", await File.ReadAllTextAsync(path), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(path);
        }
    }
}
