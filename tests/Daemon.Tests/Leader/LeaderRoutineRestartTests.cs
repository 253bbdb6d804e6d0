using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>Tests that the leader loop and its routines recover from unexpected exceptions.</summary>
public sealed class LeaderRoutineRestartTests
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    private readonly LogLines _log = new();

    [Fact]
    public async Task Routine_that_throws_is_logged_and_restarted_and_survives_a_leadership_change()
    {
        await using TestServer server = await TestServer.StartAsync();
        using var timers = new TimerWheel();
        int checks = 0;
        var migration = new IntentionMigration(server, server.Commands, server.OtherDatacenters, IsKnownToAll, static () => "", _log);
        await using LeaderLoop loop = CreateLoop(server, timers, migration);
        loop.Start();

        await WaitForAsync(() => IsMigrated(server));
        Assert.Equal(["Error: background task failed, restarting: task=intention migration backoff=00:00:01"], Errors());

        server.Raft.Role = RaftRole.Follower;
        await WaitForAsync(() => _log.Lines.Contains("Information: cluster leadership lost"));
        Assert.False(loop.ConsistentReadReady);
        server.Raft.Role = RaftRole.Leader;
        await WaitForAsync(() => loop.ConsistentReadReady);
        Assert.Equal("true", (await server.PutAsync("/v1/kv/key", "value")).Body.Trim());
        Assert.Equal("value", (await server.GetAsync("/v1/kv/key?raw&consistent")).Body);
        Assert.Single(Errors());

        // The first result sends the migration to its background loop, which then throws once.
        bool IsKnownToAll() => ++checks == 2 ? throw new InvalidOperationException("injected") : checks > 2;
    }

    [Fact]
    public async Task Routine_that_cannot_start_in_one_term_runs_in_the_next()
    {
        await using TestServer server = await TestServer.StartAsync();
        using var timers = new TimerWheel();
        bool isBroken = true;
        var migration = new IntentionMigration(
            server, server.Commands, server.OtherDatacenters,
            () => Volatile.Read(ref isBroken) ? throw new InvalidOperationException("injected") : true, static () => "", _log);
        await using LeaderLoop loop = CreateLoop(server, timers, migration);
        loop.Start();
        await WaitForAsync(() => Errors().Length > 0);

        server.Raft.Role = RaftRole.Follower;
        await WaitForAsync(() => _log.Lines.Contains("Information: cluster leadership lost"));
        Assert.False(IsMigrated(server));
        Volatile.Write(ref isBroken, false);
        server.Raft.Role = RaftRole.Leader;
        await WaitForAsync(() => loop.ConsistentReadReady && IsMigrated(server));
    }

    [Fact]
    public async Task Routine_that_throws_while_stopping_does_not_leave_other_routines_running()
    {
        await using TestServer server = await TestServer.StartAsync();
        using var timers = new TimerWheel();
        ScriptedRoutine first = new(), second = new() { OnStop = static () => throw new InvalidOperationException("injected") };
        await using LeaderLoop loop = CreateLoop(server, timers, first, second);
        loop.Start();
        await WaitForAsync(() => loop.ConsistentReadReady);

        server.Raft.Role = RaftRole.Follower;
        await WaitForAsync(() => !first.IsRunning);
        Assert.Equal(["Error: background task failed, continuing: task=leader routine shutdown"], Errors());
        server.Raft.Role = RaftRole.Leader;
        await WaitForAsync(() => loop.ConsistentReadReady);
    }

    [Fact]
    public async Task Cancellation_that_is_not_a_loss_of_leadership_is_logged_and_retried()
    {
        await using TestServer server = await TestServer.StartAsync();
        using var timers = new TimerWheel();
        int starts = 0;
        var routine = new ScriptedRoutine { OnStart = () => new CancellationToken(canceled: ++starts == 1).ThrowIfCancellationRequested() };
        await using LeaderLoop loop = CreateLoop(server, timers, routine);
        loop.Start();

        await WaitForAsync(() => loop.ConsistentReadReady);
        Assert.Equal(["Error: leader routine failed, will retry"], Errors());
    }

    [Fact]
    public async Task Election_handler_that_throws_does_not_prevent_leadership()
    {
        await using TestServer server = await TestServer.StartAsync();
        using var timers = new TimerWheel();
        await using LeaderLoop loop = CreateLoop(server, timers);
        loop.Elected += static () => throw new InvalidOperationException("injected");
        loop.Start();

        await WaitForAsync(() => loop.ConsistentReadReady);
        Assert.Equal(["Error: background task failed, continuing: task=leader announcement"], Errors());
    }

    private static bool IsMigrated(TestServer server) =>
        server.Store.Current.SystemMetadata(SystemMetadataEntry.IntentionFormat, null) == SystemMetadataEntry.IntentionsAreConfigEntries;

    private static async Task WaitForAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(s_deadline);
        while (!condition()) await Task.Delay(5, deadline.Token);
    }

    private string[] Errors() => [.. _log.Lines.Where(static line => line.StartsWith("Error", StringComparison.Ordinal))];

    private LeaderLoop CreateLoop(TestServer server, TimerWheel timers, params ILeaderRoutine[] routines) => new(
        server.Raft,
        new SessionTimers(server.Store, server.Commands, timers, _log),
        new TombstoneReaper(server.Store, server.Commands, server.Time, _log),
        new MemberReconciler(server.Lan, server.Store, server.Commands, server.Datacenter, _log),
        server.Time,
        _log,
        routines: routines);

    private sealed class ScriptedRoutine : ILeaderRoutine
    {
        private volatile bool _isRunning;

        public bool IsRunning => _isRunning;

        public Action? OnStart { get; init; }

        public Action? OnStop { get; init; }

        public ValueTask<string?> StartAsync(CancellationToken leadership)
        {
            OnStart?.Invoke();
            _isRunning = true;
            return default;
        }

        public ValueTask StopAsync()
        {
            OnStop?.Invoke();
            _isRunning = false;
            return default;
        }
    }
}
