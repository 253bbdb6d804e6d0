using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>How the versions and caps in the gossip pool decide a new cluster's state level. The only member of Raft is "voter".</summary>
public sealed class InitialLevelTests : IAsyncLifetime
{
    private const int Highest = StateFeature.SupportedLevel;

    private readonly FakeTimeProvider _time = new();
    private readonly ServerLookup _pool = new("dc1");
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(time: _time);
        _server.FindLevelTags = _pool.ById;
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData(Highest, Highest, null, Highest)]
    [InlineData(2, Highest, null, 2)]
    [InlineData(0, Highest, null, 0)]
    [InlineData(Highest, Highest, 3, 3)]
    [InlineData(Highest, Highest, 0, 0)]
    [InlineData(Highest, 0, null, 0)]
    [InlineData(Highest, 4, null, 0)]
    [InlineData(4, 4, null, 4)]
    public async Task Server_outside_Raft_counts(int setting, int supported, int? cap, int expected)
    {
        SetPool(CreateVoter(), CreateServer("other", supported, cap));
        Assert.Equal(expected, await DecideAsync(setting));
    }

    [Theory]
    [InlineData(false, MemberStatus.Failed, 0)]
    [InlineData(true, MemberStatus.Alive, 0)]
    [InlineData(true, MemberStatus.Failed, Highest)]
    public async Task Restore_ignores_the_Consul_servers_that_it_has_replaced(bool isRestored, MemberStatus status, int expected)
    {
        if (isRestored) await StoreClusterIdAsync("");
        SetPool(CreateVoter(), TestMembers.ServerMember("consul") with { Status = status });
        Assert.Equal(expected, await DecideAsync());
    }

    [Fact]
    public async Task Cap_of_a_failed_voter_binds_a_restore()
    {
        await StoreClusterIdAsync("");
        SetPool(CreateVoter(cap: 4) with { Status = MemberStatus.Failed });
        Assert.Equal(4, await DecideAsync());
    }

    [Theory]
    [InlineData(true, Highest)]
    [InlineData(false, 0)]
    public async Task Leader_waits_briefly_for_the_tags_of_a_voter(bool doTagsArrive, int expected)
    {
        Task<int> level = DecideAsync();
        Assert.False(level.IsCompleted);
        if (doTagsArrive) SetPool(CreateVoter());
        _time.Advance(InitialLevelRaiser.GossipTimeout);
        Assert.Equal(expected, await level);
    }

    [Fact]
    public async Task Cluster_that_has_an_ID_is_not_raised()
    {
        SetPool(CreateVoter());
        Assert.Null(await _server.Levels.RecordServersAsync());
        await StoreClusterIdAsync("a");
        Assert.Equal(0, await DecideAsync());
    }

    [Fact]
    public async Task Cluster_that_a_Consul_leader_has_initialized_is_not_raised()
    {
        SetPool(CreateVoter());
        Assert.Null(ProposalError.Describe(await _server.Commands.ProposeAsync(new AutopilotRequest { Configuration = new() })));
        Assert.Equal(0, await DecideAsync());
    }

    private static Member CreateVoter(int? cap = null) => CreateServer("voter", Highest, cap, FakeConsensus.ServerId);

    private static Member CreateServer(string name, int supported, int? cap, string id = "other-id") =>
        TestMembers.ServerMember(name, ("id", id), (ServerTags.LevelTag, $"{supported}"), (ServerTags.LevelCapTag, $"{cap}"));

    private void SetPool(params Member[] servers) => _pool.Refresh(new FakePool { Members = [.. servers] });

    private async Task<int> DecideAsync(int setting = Highest)
    {
        var raiser = new InitialLevelRaiser(_server.Raft, _server.Store, _server.Levels, _pool, setting, _time, NullLogger.Instance);
        Assert.Null(await raiser.StartAsync(CancellationToken.None));
        return _server.Levels.Level;
    }

    private async Task StoreClusterIdAsync(string id) => Assert.Null(ProposalError.Describe(await _server.Commands.ProposeAsync(
        new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(SystemMetadataEntry.ClusterId, id) })));
}
