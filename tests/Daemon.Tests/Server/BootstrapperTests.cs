using System.Collections.Concurrent;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests when servers with <c>bootstrap_expect</c> bootstrap a cluster, and when they must not.</summary>
public sealed class BootstrapperTests : IAsyncDisposable
{
    private readonly FakePool _pool = new() { Members = [] };
    private readonly LogLines _log = new();
    private readonly ConcurrentQueue<string> _requests = new();
    private readonly TaskCompletionSource<ClusterConfiguration> _founded = new();
    private Func<ServerTags, RpcResult<IReadOnlyList<string>>> _handler = static _ => RpcResult<IReadOnlyList<string>>.Ok([]);
    private Bootstrapper? _bootstrapper;
    private bool _hasState;

    public async ValueTask DisposeAsync()
    {
        if (_bootstrapper is not null) await _bootstrapper.DisposeAsync();
    }

    [Fact]
    public async Task Cluster_is_bootstrapped_once_all_expected_servers_have_joined()
    {
        _pool.Members = [Expecting("s1"), TestMembers.ClientMember("c1"), Expecting("s2") with { Status = MemberStatus.Failed }];
        Bootstrapper bootstrapper = Start();
        _pool.Members = [.. _pool.Members, Expecting("s3")];
        bootstrapper.OnServerUpdate();
        ClusterConfiguration founded = await Founded();
        Assert.Equal(["s1-id", "s2-id", "s3-id"], founded.Servers.Select(static s => s.Id));
        Assert.All(founded.Servers, static s => Assert.Equal((Suffrage.Voter, "10.0.0.1:8300"), (s.Suffrage, s.Address)));
        Assert.Equal(["s1", "s2", "s3"], _requests);
        Assert.Contains(
            _log.Lines, static line => line.Contains("Found expected number of peers, attempting bootstrap: peers=10.0.0.1:8300,10.0.0.1:8300"));
    }

    [Fact]
    public async Task Read_replicas_are_added_as_non_voters_and_are_not_counted()
    {
        _pool.Members = [Expecting("s1"), Expecting("s2"), Expecting("r1", ("read_replica", "1"))];
        Bootstrapper bootstrapper = Start();
        await NothingHappensAsync();
        _pool.Members = [.. _pool.Members, Expecting("s3")];
        bootstrapper.OnServerUpdate();
        Assert.Equal(
            [("r1-id", Suffrage.NonVoter), ("s1-id", Suffrage.Voter), ("s2-id", Suffrage.Voter), ("s3-id", Suffrage.Voter)],
            (await Founded()).Servers.Select(static s => (s.Id, s.Suffrage)));
    }

    [Fact]
    public async Task Empty_servers_that_meet_first_join_the_cluster_that_their_first_join_attempt_finds()
    {
        var firstJoin = new TaskCompletionSource();
        _pool.Members = [Expecting("s4"), Expecting("s5"), Expecting("s6")];
        Start(firstJoin: firstJoin.Task);
        await NothingHappensAsync();
        _handler = static server => RpcResult<IReadOnlyList<string>>.Ok(server.Name == "s1" ? ["10.0.0.1:8300"] : []);
        _pool.Members = [.. _pool.Members, Expecting("s1")];
        firstJoin.SetResult();
        await LoggedAsync("Existing Raft peers reported by server");
        Assert.False(_founded.Task.IsCompleted);
    }

    [Fact]
    public async Task Existing_raft_data_disables_bootstrap_permanently()
    {
        _hasState = true;
        _pool.Members = [Expecting("s1"), Expecting("s2"), Expecting("s3")];
        Bootstrapper bootstrapper = Start();
        await LoggedAsync("Raft data found, disabling bootstrap mode");
        _hasState = false;
        bootstrapper.OnServerUpdate();
        await NothingHappensAsync();
    }

    [Fact]
    public async Task Existing_cluster_disables_bootstrap_permanently()
    {
        _handler = static server => RpcResult<IReadOnlyList<string>>.Ok(server.Name == "s2" ? ["10.0.0.9:8300"] : []);
        _pool.Members = [Expecting("s1"), Expecting("s2"), Expecting("s3")];
        Bootstrapper bootstrapper = Start();
        await LoggedAsync("Existing Raft peers reported by server, disabling bootstrap mode: server=s2");
        _handler = static _ => RpcResult<IReadOnlyList<string>>.Ok([]);
        bootstrapper.OnServerUpdate();
        await NothingHappensAsync();
        Assert.Equal(["s1", "s2"], _requests);
    }

    [Fact]
    public async Task Alive_server_with_a_cluster_id_disables_bootstrap_without_an_rpc()
    {
        _pool.Members = [Expecting("s1"), Expecting("s2", ("cluster", "x")), Expecting("s3")];
        Start();
        await LoggedAsync("Existing Raft peers reported by server, disabling bootstrap mode: server=s2");
        Assert.Equal(["s1"], _requests);
        Assert.False(_founded.Task.IsCompleted);
    }

    [Fact]
    public async Task Failed_server_with_a_cluster_id_is_not_counted()
    {
        _pool.Members = [Expecting("s1"), Expecting("s2", ("cluster", "x")) with { Status = MemberStatus.Failed }, Expecting("s3")];
        Bootstrapper bootstrapper = Start();
        await NothingHappensAsync();
        _pool.Members = [.. _pool.Members, Expecting("s4")];
        bootstrapper.OnServerUpdate();
        Assert.Equal(["s1-id", "s3-id", "s4-id"], (await Founded()).Servers.Select(static s => s.Id));
    }

    [Theory]
    [InlineData("expect", "5", "Member has a conflicting expect value. All nodes should expect the same number.: member=s2")]
    [InlineData("bootstrap", "1", "Member has bootstrap mode. Expect disabled.: member=s2")]
    public async Task Conflicting_server_blocks_bootstrap_until_it_is_reconfigured(string tag, string value, string message)
    {
        _pool.Members = [Expecting("s1"), Expecting("s2", (tag, value)), Expecting("s3")];
        Bootstrapper bootstrapper = Start();
        await LoggedAsync(message);
        Assert.False(_founded.Task.IsCompleted);
        _pool.Members = [Expecting("s1"), Expecting("s2"), Expecting("s3")];
        bootstrapper.OnServerUpdate();
        Assert.Equal(3, (await Founded()).Servers.Count);
    }

    [Fact]
    public async Task Server_without_an_expect_tag_counts_and_other_datacenters_do_not()
    {
        _pool.Members = [Expecting("s1"), Expecting("s2", ("expect", "-")), Expecting("far", ("dc", "dc2")), Expecting("s3")];
        Start();
        Assert.Equal(["s1-id", "s2-id", "s3-id"], (await Founded()).Servers.Select(static s => s.Id));
        Assert.Contains(_log.Lines, static line => line.Contains("Member has a conflicting datacenter, ignoring: member=far"));
    }

    [Fact]
    public async Task Server_that_does_not_respond_is_left_out_after_six_attempts()
    {
        _handler = static server => server.Name == "s2"
            ? RpcResult<IReadOnlyList<string>>.Fail("connection refused") : RpcResult<IReadOnlyList<string>>.Ok([]);
        _pool.Members = [Expecting("s1"), Expecting("s2"), Expecting("s3"), Expecting("s4")];
        Start();
        Assert.Equal(["s1-id", "s3-id", "s4-id"], (await Founded()).Servers.Select(static server => server.Id));
        Assert.Equal(["s1", "s2", "s2", "s2", "s2", "s2", "s2", "s3", "s4"], _requests);
        string[] pauses = ["1s", "2s", "4s", "8s", "16s", "32s"];
        Assert.Equal(
            pauses.Select(static pause =>
                "Error: Failed to confirm peer status for server (will retry).: "
                + $"server=s2 retry_interval={pause} error=connection refused"),
            _log.Lines.Where(static line => line.Contains("will retry")));
    }

    [Fact]
    public async Task Server_that_responds_late_with_an_existing_cluster_is_not_overwritten()
    {
        _handler = server => server.Name != "s2" ? RpcResult<IReadOnlyList<string>>.Ok([])
            : _requests.Count < 12 ? RpcResult<IReadOnlyList<string>>.Fail("connection refused")
            : RpcResult<IReadOnlyList<string>>.Ok(["10.0.0.2:8300"]);
        _pool.Members = [Expecting("s1"), Expecting("s2"), Expecting("s3")];
        Start();
        await LoggedAsync("Existing Raft peers reported by server");
        await NothingHappensAsync();
    }

    [Fact]
    public async Task Read_replica_never_bootstraps_a_cluster()
    {
        _pool.Members = [Expecting("s1"), Expecting("s2"), Expecting("s3")];
        Start(isReadReplica: true);
        await LoggedAsync("Read replicas cannot bootstrap raft");
        Assert.False(_founded.Task.IsCompleted);
    }

    [Fact]
    public async Task Newer_consul_server_is_never_a_peer_and_prevents_bootstrap_while_it_is_alive()
    {
        Member newer = Expecting("consul", ("build", "1.11.0:abc"));
        _pool.Members = [newer, Expecting("s1"), Expecting("s2"), Expecting("s3", ("build", "1.21.4:"), ("cf_level", "1"))];
        Bootstrapper bootstrapper = Start();
        await NothingHappensAsync();
        _pool.Members = [newer with { Status = MemberStatus.Failed }, .. _pool.Members.Skip(1)];
        bootstrapper.OnServerUpdate();
        Assert.Equal(["s1-id", "s2-id", "s3-id"], (await Founded()).Servers.Select(static s => s.Id));
    }

    [Fact]
    public async Task Server_with_a_snapshot_to_restore_is_not_added_to_an_empty_cluster()
    {
        _pool.Members = [Expecting("r1", (ServerTags.RestoreTag, "sum")), Expecting("s1"), Expecting("s2"), Expecting("s3")];
        Start();
        Assert.Equal(["s1-id", "s2-id", "s3-id"], (await Founded()).Servers.Select(static s => s.Id));
    }

    private static Member Expecting(string name, params (string Name, string Value)[] changes) =>
        TestMembers.ServerMember(name, [("bootstrap", "-"), ("expect", "3"), .. changes]);

    private Bootstrapper Start(bool isReadReplica = false, Task? firstJoin = null)
    {
        _bootstrapper = new Bootstrapper(
            new BootstrapSettings(3, "dc1", isReadReplica), _pool, () => _hasState, Query, Found, SkewedTime.Accelerated(), _log);
        _bootstrapper.Start(firstJoin);
        return _bootstrapper;

        ValueTask<RpcResult<IReadOnlyList<string>>> Query(ServerTags server, CancellationToken cancellation)
        {
            _requests.Enqueue(server.Name);
            return new(_handler(server));
        }

        ValueTask<string?> Found(ClusterConfiguration configuration)
        {
            _founded.SetResult(configuration);
            return default;
        }
    }

    private Task<ClusterConfiguration> Founded() => _founded.Task.WaitAsync(Until.Deadline);

    private Task LoggedAsync(string message) => Until.True(() => _log.Lines.Any(line => line.Contains(message)), message);

    /// <summary>Yields several times to give an unwanted bootstrap a chance to happen, and asserts that it did not.</summary>
    private async Task NothingHappensAsync()
    {
        for (int turn = 0; turn < 20; turn++) await Task.Yield();
        Assert.False(_founded.Task.IsCompleted);
    }
}
