using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>Tests which leaders let a follower serve blocking queries. <c>tests/Cluster</c> covers the queries themselves.</summary>
public sealed class ReadIndexCallerTests : IAsyncLifetime
{
    private TestServer _follower = null!;
    private ReadIndexCaller _caller = null!;

    public async ValueTask InitializeAsync()
    {
        _follower = await TestServer.StartAsync(name: "n2");
        _follower.Raft.Role = RaftRole.Follower;
        _caller = new ReadIndexCaller(_follower, _follower.Route, _follower.Pool, static () => Task.CompletedTask, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync() => await _follower.DisposeAsync();

    [Fact]
    public async Task Follower_that_has_the_commit_index_is_confirmed()
    {
        await using TestServer leader = await TestServer.StartAsync();
        await using var port = TestPort.Open(leader);
        Assert.Equal(ReadVerdict.Confirmed, await RunAsync(port, isConsulFast: true));
        Assert.False(_caller.MustForward);
    }

    [Fact]
    public async Task Consul_leader_gets_the_queries()
    {
        // This leader would confirm the follower if it were asked.
        await using TestServer leader = await TestServer.StartAsync();
        await using var port = TestPort.Open(leader);
        Assert.Equal(ReadVerdict.Forward, await RunAsync(port, isConsulFast: false));
        Assert.True(_caller.MustForward);
    }

    [Fact]
    public async Task Leader_of_an_earlier_release_gets_the_queries()
    {
        await using var port = TestPort.Open(new MethodTable().Serve(StatusMethods.Ping, static _ => new(true)));
        Assert.Equal(ReadVerdict.Forward, await RunAsync(port, isConsulFast: true));
        Assert.True(_caller.MustForward);
    }

    [Fact]
    public async Task Leader_with_other_ACL_settings_gets_the_queries()
    {
        await using TestServer leader = await TestServer.StartAsync(access: new() { Enabled = true, DefaultPolicy = "deny" });
        await using var port = TestPort.Open(leader);
        Assert.Equal(ReadVerdict.Forward, await RunAsync(port, isConsulFast: true));
        Assert.True(_caller.MustForward);
    }

    [Theory]
    [InlineData(5, 9, false)]
    [InlineData(5, 10, true)]
    [InlineData(6, 8, true)]
    // A snapshot that was restored in an earlier term can have any index.
    [InlineData(4, 1000, false)]
    public void Applied_index_is_compared_only_within_the_term_of_the_leader(ulong term, ulong index, bool hasApplied)
    {
        RaftStatus status = _follower.Raft.Status with { AppliedTerm = term, AppliedIndex = index };
        Assert.Equal(hasApplied, status.HasApplied(term: 5, index: 10));
    }

    private Task<ReadVerdict?> RunAsync(TestPort leader, bool isConsulFast)
    {
        _follower.Raft.KnownLeader = _follower.Know("n1", leader.Address, isConsulFast);
        return _caller.RunAsync(_follower.Route.Changes.Version).AsTask().WaitAsync(Until.Deadline);
    }
}
