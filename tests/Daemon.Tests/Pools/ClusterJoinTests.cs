using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Tests.AutoJoin;
using Consul.Fast.Daemon.Tests.Config;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class ClusterJoinTests
{
    private readonly LogLines _log = new();
    private readonly JoinablePool _lan = new(1);
    private readonly JoinablePool _wan = new(2);
    private int _exhausted;

    [Fact]
    public async Task Start_join_is_attempted_once_for_each_pool()
    {
        await using ClusterJoin join = Join("start_join = [\"127.0.0.1:1\", \"127.0.0.1:9\"]", "start_join_wan = [\"127.0.0.1:2\"]");
        await join.JoinAtStartAsync(default);
        Assert.Equal((1, 1), (_lan.Joins.Count, _wan.Joins.Count));
        Assert.Contains("Information: Join completed. Initial agents synced with: agent_count=1", _log.Lines);
        Assert.Contains("Information: Join wan completed. Initial agents synced with: agent_count=1", _log.Lines);
    }

    [Fact]
    public async Task Start_join_is_fatal_when_all_addresses_fail()
    {
        await using ClusterJoin join = Join("start_join = [\"127.0.0.1:9\"]");
        StartJoinException ex = await Assert.ThrowsAsync<StartJoinException>(() => join.JoinAtStartAsync(default));
        Assert.Equal("1 error occurred:\n\t* Failed to join 127.0.0.1:9: dial tcp 127.0.0.1:9: connect: connection refused\n\n", ex.Message);
    }

    [Fact]
    public async Task Exhausted_retries_stop_the_agent()
    {
        await using ClusterJoin join = Join("retry_join = [\"127.0.0.1:9\"]", "retry_interval = \"1ms\"", "retry_max = 1");
        join.StartRetrying(Task.CompletedTask);
        await Until.True(() => Volatile.Read(ref _exhausted) == 1, "the end of the agent");
        Assert.Contains("Error: Retry join failed: error=agent: max join LAN retry exhausted, exiting", _log.Lines);
        Assert.Equal(2, _lan.Joins.Count);
    }

    [Fact]
    public async Task Both_pools_are_joined_in_the_background()
    {
        await using ClusterJoin join = Join("retry_join = [\"127.0.0.1:1\"]", "retry_join_wan = [\"127.0.0.1:2\"]");
        join.StartRetrying(Task.CompletedTask);
        await Until.True(() => _log.Lines.Count(static line => line.Contains("Join cluster completed", StringComparison.Ordinal)) == 2, "two joins");
        Assert.Equal(0, _exhausted);
    }

    [Fact]
    public async Task Disposing_stops_the_retries_immediately()
    {
        ClusterJoin join = Join("retry_join = [\"127.0.0.1:9\"]", "retry_join_wan = [\"127.0.0.1:9\"]");
        join.StartRetrying(Task.CompletedTask);
        await join.DisposeAsync();
        Assert.Equal(0, _exhausted);
    }

    [Fact]
    public async Task Wan_needs_a_server_and_a_port()
    {
        await using ClusterJoin client = Join(wan: null, "server = false");
        Assert.Equal("Must be a server to join WAN cluster", await client.JoinAsync("127.0.0.1", inWan: true, default));
        await using ClusterJoin server = Join(wan: null, "ports { serf_wan = -1 }");
        Assert.Equal("WAN Federation is disabled", await server.JoinAsync("127.0.0.1", inWan: true, default));
    }

    [Fact]
    public async Task First_LAN_attempt_ends_after_every_source_of_addresses()
    {
        await using ClusterJoin join = Join("retry_join = [\"127.0.0.1:9\"]");
        var rejoining = new TaskCompletionSource();
        join.StartRetrying(rejoining.Task);
        await join.JoinAtStartAsync(default);
        await Until.True(() => _log.Lines.Any(static line => line.Contains("will retry", StringComparison.Ordinal)), "a failed attempt");
        Assert.False(join.FirstLanAttempt.IsCompleted);
        rejoining.SetResult();
        await join.FirstLanAttempt.WaitAsync(Until.Deadline);
    }

    private ClusterJoin Join(params string[] settings) => Join(_wan, settings);

    private ClusterJoin Join(JoinablePool? wan, params string[] settings)
    {
        AgentConfig config = ConfigSetup.Server(settings).Config;
        return new ClusterJoin(
            config, Joiner("LAN", _lan), wan is null ? null : Joiner("WAN", wan), new JoinGoal(config, _lan, wan, static () => true),
            CloudFixture.Offline, new SystemdNotifier(""), TimeProvider.System, _log, () => Interlocked.Increment(ref _exhausted));
    }

    private PoolJoiner Joiner(string name, JoinablePool pool) => new(name, pool, new JoinAddresses(static () => 8301), _log, _log);
}
