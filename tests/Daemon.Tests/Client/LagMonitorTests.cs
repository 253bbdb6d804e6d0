using System.Net;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Client;

public sealed class LagMonitorTests
{
    private static readonly TimeSpan s_lagging = 2 * ServerLag.Max;

    private readonly ServerList _servers = new();
    private readonly Dictionary<string, TimeSpan?> _lags = [];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Reads_leave_a_server_that_is_cut_off_or_unresponsive(bool responds)
    {
        using BlockingReads.Attempt query = Block(Add("s1", responds ? s_lagging : null));
        Add("s2", s_lagging);
        Add("s3", TimeSpan.Zero);
        await CheckAsync();
        Assert.Equal(["s3", "s2", "s1"], _servers.All.Select(static server => server.Node));
        Assert.True(query.WasMoved && query.Token.IsCancellationRequested);
    }

    [Fact]
    public async Task Nothing_moves_while_no_server_is_current()
    {
        using BlockingReads.Attempt query = Block(Add("s1", s_lagging));
        Add("s2", s_lagging);
        await CheckAsync();
        Assert.Equal(("s1", false), (_servers.Head!.Node, query.WasMoved));
    }

    [Fact]
    public async Task Blocking_queries_leave_a_lagging_replica_once_it_is_deselected()
    {
        using BlockingReads.Attempt onVoter = Block(Add("s1", TimeSpan.Zero));
        RpcServerAddress replica = Add("r1", s_lagging);
        using BlockingReads.Attempt onReplica = Block(replica);
        _servers.SelectReplica(replica);
        await CheckAsync();
        Assert.False(onReplica.WasMoved);
        _servers.SelectReplica(null);
        await CheckAsync();
        Assert.Equal((false, true), (onVoter.WasMoved, onReplica.WasMoved));
    }

    [Fact]
    public async Task Blocking_queries_leave_a_failed_server_for_the_only_other_one()
    {
        using BlockingReads.Attempt query = Block(Add("s1", null));
        Add("s2", TimeSpan.Zero);
        _servers.Remove("s1");
        await CheckAsync();
        Assert.True(query.WasMoved);
    }

    [Fact]
    public async Task Subscriptions_are_notified_if_their_server_lags()
    {
        Add("s1", TimeSpan.Zero);
        _servers.Subscribed = Add("s2", s_lagging);
        bool isNotified = false;
        _servers.Changed += () => isNotified = true;
        await CheckAsync();
        Assert.True(isNotified);
    }

    /// <summary>Adds a server, which is a replica if its name starts with "r".</summary>
    private RpcServerAddress Add(string node, TimeSpan? lag)
    {
        var server = new RpcServerAddress("dc1", node, new IPEndPoint(IPAddress.Loopback, 8300), 2);
        _lags[node] = lag;
        _servers.Add(server, isReadReplica: node[0] == 'r');
        return server;
    }

    private BlockingReads.Attempt Block(RpcServerAddress server) => _servers.BlockingReads.Register(server, CancellationToken.None);

    private async Task CheckAsync()
    {
        await using var monitor =
            new LagMonitor(_servers, server => Task.FromResult(_lags[server.Node]), TimeProvider.System, NullLogger.Instance);
        await monitor.CheckAsync();
    }
}
