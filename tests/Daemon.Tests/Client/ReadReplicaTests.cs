using System.Net;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Client;

public sealed class ReadReplicaTests
{
    private static readonly TimeSpan s_current = TimeSpan.FromMilliseconds(50), s_lagging = 2 * ServerLag.Max;

    private readonly ServerList _servers = new();
    private readonly Dictionary<string, TimeSpan?> _lags = [];

    [Fact]
    public async Task Clients_spread_evenly_over_the_replicas()
    {
        Add("s1", s_current);
        foreach (string replica in new[] { "r1", "r2", "r3" }) Add(replica, s_current);
        var selected = new List<string>();
        for (int client = 0; client < 900; client++) selected.Add(await SelectAsync($"client-{client}"));
        Assert.Equal(["r1", "r2", "r3"], selected.Distinct().Order());
        Assert.All(selected.CountBy(static name => name), static share => Assert.InRange(share.Value, 250, 350));
    }

    [Fact]
    public async Task Only_a_current_replica_is_selected_while_the_voters_are_current()
    {
        Add("s1", TimeSpan.Zero);
        Add("r-silent", null);
        Add("r-lagging", s_lagging);
        Add("r-forwarding", TimeSpan.Zero);
        Assert.Equal("s1", await SelectAsync());
        _lags["r-lagging"] = s_current;
        Assert.Equal("r-lagging", await SelectAsync());
        Assert.Equal(["s1"], _servers.All.Select(static server => server.Node));
        _servers.Demote(_servers.Replica!);
        Assert.Equal("s1", _servers.StaleHead!.Node);
    }

    [Fact]
    public async Task A_lagging_replica_serves_stale_reads_during_an_outage()
    {
        Add("s1", s_lagging);
        Add("r1", s_lagging);
        Assert.Equal("r1", await SelectAsync());
        _servers.Remove("s1");
        Assert.Equal(("r1", "r1"), (await SelectAsync(), _servers.Head!.Node));
    }

    [Fact]
    public async Task A_server_that_changes_its_role_is_listed_once()
    {
        Add("s1", s_current);
        Add("r1", s_current);
        Assert.Equal("r1", await SelectAsync());
        _servers.Add(_servers.Replica!, isReadReplica: false);
        Assert.Equal(["s1", "r1"], _servers.ForStaleReads.Select(static server => server.Node));
        Assert.Equal(2, _servers.Count);
    }

    [Fact]
    public async Task Stale_reads_go_to_the_replica_and_are_retried_on_a_voter()
    {
        await using var voter = new ScriptedServer("s1", static _ => "voter");
        await using var replica = new ScriptedServer("r1", static call => call == 1 ? "replica" : RpcResult<string>.Fail(RpcErrors.NoLeader));
        using var timers = new TimerWheel();
        using var stoppedTimers = new TimerWheel(new FakeTimeProvider());
        await using var pool = new RpcPool(
            new RpcDialer(new TcpDialer()), new RpcPoolSettings { Datacenter = "dc1" }, timers, NullLogger.Instance);
        var limiter = new RpcLimiter(new RateLimiter(-1, 0), NoMetrics.Instance);
        var caller = new ServerCaller(pool, _servers, limiter, Until.Deadline, stoppedTimers, TimeProvider.System);
        _servers.Add(replica.Address, isReadReplica: true);
        _servers.Add(voter.Address);
        _servers.SelectReplica(replica.Address);

        Assert.Equal("voter", await ReadAsync(stale: false));
        Assert.Equal("replica", await ReadAsync(stale: true));
        Assert.Equal("voter", await ReadAsync(stale: true));
        Assert.Equal(2, replica.Calls);

        async Task<string> ReadAsync(bool stale) =>
            (await caller.CallAsync(StatusMethods.Leader, new DcSpecificRequest { AllowStale = stale, IsUrgent = true })).Value;
    }

    [Theory]
    [InlineData("bootstrap = true")]
    [InlineData("bootstrap_expect = 1")]
    [InlineData("restore = \"backup.snap\"")]
    public void A_replica_cannot_start_a_cluster(string setting) =>
        Assert.Contains("mutually exclusive", ConfigSetup.AssertRejected("non_voting_server = true", setting), StringComparison.Ordinal);

    /// <summary>Adds a server, which is a replica if its name starts with "r".</summary>
    private void Add(string node, TimeSpan? lag)
    {
        _lags[node] = lag;
        _servers.Add(new RpcServerAddress("dc1", node, new IPEndPoint(IPAddress.Loopback, 8300), 2), isReadReplica: node[0] == 'r');
    }

    private async Task<string> SelectAsync(string client = "c1")
    {
        await using var selector = new ReplicaSelector(
            _servers, client, server => Task.FromResult(_lags[server.Node]), TimeProvider.System, NoMetrics.Instance, NullLogger.Instance);
        await selector.SelectAsync();
        return _servers.StaleHead!.Node;
    }
}
