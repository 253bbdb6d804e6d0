using System.Net;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Admission;
using Consul.Fast.Daemon.Tests.Leader;
using Consul.Fast.Gossip.Membership;
using Microsoft.Extensions.Logging.Abstractions;
using static Consul.Fast.Daemon.Tests.Leader.AutopilotFixture;

namespace Consul.Fast.Daemon.Tests.Server.Admission;

/// <summary>
/// Tests which servers without a cluster ID the leader adds, and which peers' Raft requests a server accepts. Server 1 is the local server.
/// </summary>
public sealed class ServerAdmissionTests : IAsyncDisposable, IServerProbe
{
    private const string Foreign = "because it has Raft state of another cluster";

    private readonly AutopilotFixture _fixture = new();
    private readonly ClusterIdentity _cluster = new(null, NullLogger.Instance);
    private readonly MemberHistory _history = new(null, isLogEmpty: true, NullLogger.Instance);
    private readonly ServerFence _fence;
    private readonly ServerAdmission _admission;
    private RpcResult<RaftStats> _stats = new RaftStats("never", 0, 0);
    private string _leader = "";
    private string[] _peers = [];

    public ServerAdmissionTests()
    {
        _fence = new ServerFence(_cluster, "s1");
        _admission = new ServerAdmission(_fixture.Raft, _fixture, _history, this, _fence, TimeProvider.System);
    }

    public ValueTask DisposeAsync() => _fixture.DisposeAsync();

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task Unknown_server_is_admitted_only_without_data(ulong lastIndex, bool isAdmitted)
    {
        _stats = new RaftStats("never", lastIndex, 1);
        string? error = await AdmitAsync(2);
        if (isAdmitted) Assert.Null(error);
        else Assert.Contains(Foreign, error, StringComparison.Ordinal);
        // The other cluster has no leader and serves no requests, so there is no reason to fence this server.
        Assert.Null(_fence.Reason);
    }

    [Fact]
    public async Task Former_member_returns_with_its_log_unless_it_follows_another_leader()
    {
        _fixture.AddVoters(2, 3);
        Assert.Null(await AdmitAsync(3));
        await _fixture.Membership.RemoveServerAsync(GetId(2));
        _stats = new RaftStats("never", 500, 2);
        Assert.Null(await AdmitAsync(2));
        _leader = GetAddress(9);
        Assert.Contains(Foreign, await AdmitAsync(2), StringComparison.Ordinal);
        // Only a single-server cluster fences itself.
        Assert.Null(_fence.Reason);
    }

    [Fact]
    public async Task Unreachable_server_is_admitted_once_it_responds()
    {
        _stats = RpcResult<RaftStats>.Fail("connection refused");
        Assert.EndsWith("could not be checked: connection refused", await AdmitAsync(2), StringComparison.Ordinal);
        Assert.Empty(await _admission.RetryRejectedAsync(CancellationToken.None));
        _stats = new RaftStats("never", 0, 0);
        Assert.Equal("s2", Assert.Single(await _admission.RetryRejectedAsync(CancellationToken.None)).Name);
        Assert.Empty(await _admission.RetryRejectedAsync(CancellationToken.None));
    }

    [Fact]
    public async Task Lone_server_is_fenced_while_an_established_cluster_is_in_its_pool()
    {
        (_stats, _leader) = (new RaftStats("0", 500, 2), GetAddress(2));
        Assert.Contains(Foreign, await AdmitAsync(2), StringComparison.Ordinal);
        Assert.StartsWith("No cluster leader: server s1 bootstrapped its own cluster", _fence.Reason, StringComparison.Ordinal);
        _leader = "";
        await _admission.RetryRejectedAsync(CancellationToken.None);
        Assert.NotNull(_fence.Reason);
        _fixture.Join(2, MemberStatus.Failed);
        await _admission.RetryRejectedAsync(CancellationToken.None);
        Assert.Null(_fence.Reason);
    }

    [Fact]
    public async Task Restored_server_does_not_yield_to_the_server_that_it_replaced()
    {
        (_stats, _leader) = (new RaftStats("0", 500, 2), GetAddress(2));
        var admission =
            new ServerAdmission(_fixture.Raft, _fixture, _history, this, _fence, TimeProvider.System) { IsRestored = () => true };
        Assert.True(ServerTags.TryRead(_fixture.Join(2), out ServerTags old));
        Assert.Contains("stop and disable it", await admission.AdmitAsync(old), StringComparison.Ordinal);
        Assert.Null(_fence.Reason);
    }

    [Fact]
    public async Task Raft_peer_without_a_cluster_ID_must_be_known_to_a_member()
    {
        _fixture.AddVoters(2);
        var servers = new ServerLookup("dc1");
        servers.Refresh(_fixture);
        _fixture.Raft.LeaderAddress = "";
        var policy = new RaftPeerPolicy(_cluster, _fence, static () => 0, () => _fixture.Raft, servers, this, TimeProvider.System);
        Assert.Null(policy.CheckUnidentifiedPeer(GetAddress(9)));
        _cluster.Learn(ClusterId.Create());
        Assert.Null(policy.CheckUnidentifiedPeer(GetAddress(2)));
        Assert.NotNull(policy.CheckUnidentifiedPeer(GetAddress(4)));
        _peers = [GetAddress(2), GetAddress(4)];
        await policy.ConfirmPeersAsync(CancellationToken.None);
        Assert.Null(policy.CheckUnidentifiedPeer(GetAddress(4)));
        Assert.Equal("10.0.0.9:8300 is not a known member of this cluster", policy.CheckUnidentifiedPeer(GetAddress(9)));
    }

    [Fact]
    public void Only_the_addresses_of_Raft_members_have_priority()
    {
        _fixture.AddVoters(2);
        _fixture.Join(GetServer(4));
        var servers = new ServerLookup("dc1");
        var policy = new RaftPeerPolicy(_cluster, _fence, static () => 0, () => _fixture.Raft, servers, this, TimeProvider.System);
        Assert.True(policy.IsMemberAddress(IPEndPoint.Parse(GetAddress(2)).Address));

        IPAddress moved = IPEndPoint.Parse(GetAddress(7)).Address;
        Assert.False(policy.IsMemberAddress(moved));
        _fixture.Join(GetServer(2) with { Address = moved });
        servers.Refresh(_fixture);
        Assert.True(policy.IsMemberAddress(moved));
        Assert.False(policy.IsMemberAddress(IPEndPoint.Parse(GetAddress(4)).Address));
    }

    [Theory]
    [InlineData("1.10.12:abc", "other", true)]
    [InlineData("1.11.0:abc", "other", false)]
    [InlineData("1.21.4:", "cf_level", true)]
    public async Task Newer_consul_server_is_neither_added_nor_followed(string build, string tag, bool isAccepted)
    {
        Member member = GetServer(2);
        member = _fixture.Join(
            member with { Tags = [.. member.Tags.Where(static each => each.Key != "build"), new("build", build), new(tag, "1")] });
        var servers = new ServerLookup("dc1");
        servers.Refresh(_fixture);
        var policy = new RaftPeerPolicy(_cluster, _fence, () => 0, () => _fixture.Raft, servers, this, TimeProvider.System);
        Assert.True(ServerTags.TryRead(member, out ServerTags tags));
        string?[] errors = [await _admission.AdmitAsync(tags), policy.CheckPeerVersion(GetAddress(2))];
        if (isAccepted) Assert.All(errors, Assert.Null);
        else Assert.All(errors, static error => Assert.Matches("^(?!.*restore).*stop and disable that server", error));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void Consul_leader_is_rejected_before_and_after_gossip_reports_a_newer_version(bool isRestored, int expectedExclusions)
    {
        var servers = new ServerLookup("dc1");
        var policy = new RaftPeerPolicy(_cluster, _fence, () => 0, () => _fixture.Raft, servers, this, TimeProvider.System, isRestored);
        int exclusions = 0;
        policy.Excluded += () => exclusions++;
        Assert.Contains("is unknown until it is in the gossip pool", policy.CheckPeerVersion(GetAddress(2)), StringComparison.Ordinal);
        Assert.Equal(0, exclusions);

        Member member = GetServer(2);
        _fixture.Join(member with { Tags = [.. member.Tags.Where(static each => each.Key != "build"), new("build", "1.16.3:")] });
        servers.Refresh(_fixture);
        string?[] errors = [policy.CheckPeerVersion(GetAddress(2)), policy.CheckPeerVersion(GetAddress(2))];
        Assert.All(errors, static error => Assert.Contains("runs Consul 1.16.3", error, StringComparison.Ordinal));
        Assert.Equal(expectedExclusions, exclusions);
    }

    [Fact]
    public void Restored_server_rejects_unknown_peers_before_the_cluster_has_an_ID()
    {
        _fixture.AddVoters(2);
        var policy = new RaftPeerPolicy(
            _cluster, _fence, () => 0, () => _fixture.Raft, new ServerLookup("dc1"), this, TimeProvider.System, isRestored: true);
        Assert.Null(policy.CheckUnidentifiedPeer(GetAddress(2)));
        Assert.NotNull(policy.CheckUnidentifiedPeer(GetAddress(9)));
    }

    [Fact]
    public async Task Member_history_lasts_as_long_as_the_log()
    {
        string path = Path.GetTempFileName();
        try
        {
            var history = new MemberHistory(path, isLogEmpty: true, NullLogger.Instance);
            history.Record(new ClusterConfiguration([new RaftServer(Suffrage.Voter, GetId(2), GetAddress(2))]));
            await history.Flushed;
            Assert.True(new MemberHistory(path, isLogEmpty: false, NullLogger.Instance).Contains(GetId(2)));
            await new MemberHistory(path, isLogEmpty: true, NullLogger.Instance).Flushed;
            Assert.False(new MemberHistory(path, isLogEmpty: false, NullLogger.Instance).Contains(GetId(2)));
        }
        finally
        {
            File.Delete(path);
        }
    }

    ValueTask<RpcResult<RaftStats>> IServerProbe.GetStatsAsync(ServerTags server, CancellationToken cancellation) => new(_stats);

    ValueTask<RpcResult<string>> IServerProbe.GetLeaderAsync(ServerTags server, CancellationToken cancellation) =>
        new(RpcResult<string>.Ok(_leader));

    ValueTask<RpcResult<IReadOnlyList<string>>> IServerProbe.GetPeersAsync(ServerTags server, CancellationToken cancellation) =>
        new(RpcResult<IReadOnlyList<string>>.Ok(_peers));

    private ValueTask<string?> AdmitAsync(int number)
    {
        Assert.True(ServerTags.TryRead(_fixture.Join(number), out ServerTags tags));
        return _admission.AdmitAsync(tags);
    }
}
