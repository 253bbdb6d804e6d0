using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging.Abstractions;
using static Consul.Fast.Daemon.Tests.Client.RouteModel;

namespace Consul.Fast.Daemon.Tests.Client;

public sealed class ServerProberTests
{
    private readonly ServerList _servers = new("c1", TimeProvider.System);

    [Fact]
    public async Task Blocking_queries_and_subscriptions_leave_only_a_server_that_lags()
    {
        foreach (string node in (string[])["current", "lagging"]) _servers.Add(Address(node));
        using BlockingReads.Attempt stays = Block("current"), leaves = Block("lagging");
        _servers.Subscribed = Address("lagging");
        var notified = new TaskCompletionSource();
        _servers.Changed += () => notified.TrySetResult();
        await using var prober = new ServerProber(
            _servers, static server => Task.FromResult<TimeSpan?>(server.Node == "lagging" ? Lagging : Current), static () => 3,
            TimeProvider.System, NoMetrics.Instance, NullLogger.Instance);
        prober.Start();
        await notified.Task.WaitAsync(Until.Deadline);
        await Until.True(() => leaves.Token.IsCancellationRequested);
        Assert.Equal((false, true), (stays.WasMoved, leaves.WasMoved));
    }

    [Fact]
    public void Failed_RPC_does_not_move_the_subscriptions()
    {
        foreach (string node in (string[])["s1", "s2"]) _servers.Add(Address(node));
        _servers.Changed += static () => Assert.Fail("the subscriptions were notified");
        _servers.ReportFailure(Address("s1"));
        Assert.Equal("s2", _servers.Head!.Node);
    }

    private BlockingReads.Attempt Block(string node) => _servers.BlockingReads.Register(Address(node), CancellationToken.None);
}
