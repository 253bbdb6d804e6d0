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
    [Fact]
    public void Clients_spread_evenly_over_the_replicas()
    {
        RpcServerAddress[] replicas = [RouteModel.Address("r1"), RouteModel.Address("r2"), RouteModel.Address("r3")];
        string[] selected = [.. Enumerable.Range(0, 900).Select(client => CreateList($"client-{client}", replicas).Replica!.Node)];
        Assert.Equal(["r1", "r2", "r3"], selected.Distinct().Order());
        Assert.All(selected.CountBy(static name => name), static share => Assert.InRange(share.Value, 250, 350));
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
        ServerList servers = CreateList("c1", replica.Address);
        servers.Add(voter.Address);
        var caller = new ServerCaller(pool, servers, limiter, Until.Deadline, stoppedTimers, TimeProvider.System);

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

    /// <summary>Returns the list of a client that has probed its preferred replica.</summary>
    private static ServerList CreateList(string client, params RpcServerAddress[] replicas)
    {
        var servers = new ServerList(client, TimeProvider.System);
        foreach (RpcServerAddress replica in replicas) servers.Add(replica, isReadReplica: true);
        foreach (RpcServerAddress probed in servers.StartProbes([], nodes: 3).Started) servers.EndProbe(probed, RouteModel.Current);
        return servers;
    }
}
