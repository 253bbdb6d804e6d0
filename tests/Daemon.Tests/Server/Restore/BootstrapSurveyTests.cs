using System.Net;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server.Restore;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Tests.Server.Restore;

/// <summary>Tests when an empty server bootstraps, joins or waits. The local server is <c>n1</c>.</summary>
public sealed class BootstrapSurveyTests
{
    private readonly Dictionary<string, RpcResult<IReadOnlyList<string>>> _peers = [];
    private readonly List<string> _queried = [];

    [Fact]
    public async Task Dead_servers_are_neither_queried_nor_added()
    {
        Member dead = TestMembers.ServerMember("old", ("build", "1.16.4:abc")) with { Status = MemberStatus.Failed };
        var step = Assert.IsType<BootstrapStep.Bootstrap>(await RunAsync(dead, Server(2), Server(3)));
        Assert.Equal(["n1-id", "n2-id", "n3-id"], step.Configuration.Servers.Select(static server => server.Id));
        Assert.Equal(["n2", "n3"], _queried);
    }

    [Theory]
    [InlineData("other")]
    [InlineData("-")]
    public async Task Server_without_the_same_checksum_does_not_count(string checksum) => Assert.Equal(
        new BootstrapStep.Wait("2 of 3 servers have this snapshot; another snapshot or none: n3"),
        await RunAsync(Server(2), Server(3, (ServerTags.RestoreTag, checksum))));

    [Fact]
    public async Task Live_consul_server_delays_the_restore()
    {
        Assert.Equal(
            new BootstrapStep.Wait("Consul server old is alive in the gossip pool; stop all old servers"),
            await RunAsync(TestMembers.ServerMember("old"), Server(2), Server(3)));
        Assert.DoesNotContain("old", _queried);
    }

    [Fact]
    public async Task Unresponsive_server_delays_the_restore()
    {
        _peers["n4"] = RpcResult<IReadOnlyList<string>>.Fail("timeout");
        Assert.Equal(new BootstrapStep.Wait("server n4 does not respond: timeout"), await RunAsync(Server(2), Server(3), Server(4)));
    }

    [Fact]
    public async Task Server_restores_its_own_copy_until_the_cluster_has_had_a_leader()
    {
        _peers["n2"] = RpcResult<IReadOnlyList<string>>.Ok(["10.0.0.1:8300", "10.0.0.2:8300", "10.0.0.3:8300"]);
        Assert.IsType<BootstrapStep.Bootstrap>(await RunAsync(Server(2), Server(3)));
        Assert.Equal(new BootstrapStep.Join("n2"), await RunAsync(Server(2, (ServerTags.ClusterTag, "id")), Server(3)));
        Assert.Equal(new BootstrapStep.Join("n2"), await RunAsync(Server(2), Server(3), Server(4)));
    }

    [Theory]
    [InlineData("sum")]
    [InlineData("")]
    public async Task Server_in_bootstrap_mode_starts_a_cluster_only_if_no_other_server_has_one(string checksum)
    {
        Assert.IsType<BootstrapStep.Bootstrap>(await RunAloneAsync(checksum));
        Assert.IsType<BootstrapStep.Bootstrap>(await RunAloneAsync(checksum, Server(2), Server(3, ("bootstrap", "1"))));
        Assert.IsType<BootstrapStep.Wait>(await RunAloneAsync(checksum, Server(0, ("bootstrap", "1"))));
        _peers["n2"] = RpcResult<IReadOnlyList<string>>.Fail("timeout");
        Assert.IsType<BootstrapStep.Wait>(await RunAloneAsync(checksum, Server(2)));
        _peers["n2"] = RpcResult<IReadOnlyList<string>>.Ok(["10.0.0.2:8300"]);
        Assert.Equal(new BootstrapStep.Join("n2"), await RunAloneAsync(checksum, Server(2)));
    }

    [Fact]
    public async Task Server_without_a_snapshot_joins_Consul_servers()
    {
        _peers["old"] = RpcResult<IReadOnlyList<string>>.Ok(["10.0.0.2:8300"]);
        Assert.Equal(new BootstrapStep.Join("old"), await RunAloneAsync("", TestMembers.ServerMember("old")));
    }

    private static Member Server(int number, params (string Name, string Value)[] changes) => TestMembers.ServerMember(
        $"n{number}", [("bootstrap", "-"), ("expect", "3"), (LocalMember.ProductTag, "0.1.0"), (ServerTags.RestoreTag, "sum"), .. changes])
        with
    { Address = IPAddress.Parse($"10.0.0.{number}") };

    private Task<BootstrapStep> RunAsync(params Member[] others) =>
        new BootstrapSurvey(3, "sum", new FakePool { Members = [Server(1), .. others] }, GetPeersAsync, alone: null).RunAsync(default);

    private Task<BootstrapStep> RunAloneAsync(string checksum, params Member[] others) => new BootstrapSurvey(
        0, checksum, new FakePool { Members = [Server(1, ("bootstrap", "1"), ("expect", "-")), .. others] }, GetPeersAsync,
        new ClusterConfiguration([new RaftServer(Suffrage.Voter, "n1-id", "10.0.0.1:8300")])).RunAsync(default);

    private ValueTask<RpcResult<IReadOnlyList<string>>> GetPeersAsync(ServerTags server, CancellationToken cancellation)
    {
        _queried.Add(server.Name);
        return new(_peers.GetValueOrDefault(server.Name, RpcResult<IReadOnlyList<string>>.Ok([])));
    }
}
