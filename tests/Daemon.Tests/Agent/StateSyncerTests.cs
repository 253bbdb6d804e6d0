using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Agent.Sync;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Agent;

public sealed class StateSyncerTests : IAsyncLifetime, IDisposable
{
    private static readonly SyncIntervals Slow = new()
    {
        Full = TimeSpan.FromHours(1),
        Retry = TimeSpan.FromHours(1),
        Outage = TimeSpan.FromHours(1),
        ServerUp = TimeSpan.Zero,
    };

    private readonly TimerWheel _wheel = new();
    private readonly FakeCatalog _catalog = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly LocalState _state;
    private readonly CatalogSync _sync;
    private Task _running = Task.CompletedTask;
    private int _reads;

    public StateSyncerTests()
    {
        _state = new LocalState(new LocalStateOptions("n1", TimeSpan.FromMinutes(5)), _wheel);
        var identity = new NodeRegistration("id-1", "n1", "10.0.0.1", "dc1", null);
        _sync = new CatalogSync(_state, _catalog.Calls, identity, new TokenStore(), NoMetrics.Instance, NullLogger.Instance);
        _catalog.FailRead = () =>
        {
            Interlocked.Increment(ref _reads);
            return null;
        };
    }

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        Dispose();
    }

    public void Dispose()
    {
        _stop.Dispose();
        _sync.Dispose();
        _wheel.Dispose();
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(128, 1)]
    [InlineData(129, 2)]
    [InlineData(256, 2)]
    [InlineData(512, 3)]
    [InlineData(8192, 7)]
    public void Scale_grows_with_the_logarithm_of_the_cluster(int members, int scale) => Assert.Equal(scale, StateSyncer.Scale(members));

    [Theory]
    [InlineData(3)]
    [InlineData(1000)]
    [InlineData(5000)]
    [InlineData(50_000)]
    public void Retries_after_an_outage_have_a_bounded_rate_in_any_cluster(int members)
    {
        var (intervals, random) = (new SyncIntervals(), new Random(Samples.Seed));
        int[] retriesPerSecond = new int[600];
        for (int agent = 0; agent < members; agent++)
        {
            for (double at = Draw(); at < retriesPerSecond.Length; at += Draw()) retriesPerSecond[(int)at]++;
        }

        Assert.InRange(retriesPerSecond.Average(), 0.5, 500);
        Assert.InRange(retriesPerSecond.Max(), 1, 800);

        double Draw() => intervals.GetOutageDelay(members, random.NextDouble()).TotalSeconds;
    }

    [Fact]
    public async Task Changes_are_synced_after_the_agent_token_was_deleted()
    {
        StateSyncer syncer = Start(Slow);
        await syncer.Settled.WaitAsync(Until.Deadline);
        _catalog.FailRead = static () => "ACL not found";
        syncer.TriggerFull();
        await Until.True(() => syncer.Rejection is not null, "the full sync to fail");
        _state.AddService(new NodeService { Id = "web", Service = "web" }, "own-token");
        await Until.True(() => _catalog.Service("web") is not null, "the change arrives");
    }

    [Fact]
    public async Task Local_change_is_synced_immediately()
    {
        Start(Slow);
        await Until.True(() => _catalog.Node is not null, "the first full sync");
        _state.AddService(new NodeService { Id = "web", Service = "web" }, "");
        await Until.True(() => _catalog.Service("web") is not null, "the change arrives");
    }

    [Fact]
    public async Task Paused_changes_wait_for_the_resume()
    {
        StateSyncer syncer = Start(Slow);
        await Until.True(() => _catalog.Node is not null, "the first full sync");
        syncer.Pause();
        syncer.Pause();
        // The first full sync may still be running, and would include the service.
        syncer.TriggerChanges();
        await Until.True(() => !syncer.IsChangeWaiting, "the first full sync to end");
        _state.AddService(new NodeService { Id = "web", Service = "web" }, "");
        syncer.Resume();
        // The second trigger is consumed only after the first has been fully handled.
        await Until.True(() => !syncer.IsChangeWaiting, "the change is looked at");
        syncer.TriggerChanges();
        await Until.True(() => !syncer.IsChangeWaiting, "the next look");
        Assert.Null(_catalog.Service("web"));
        syncer.Resume();
        await Until.True(() => _catalog.Service("web") is not null, "the change arrives");
    }

    [Fact]
    public async Task Full_sync_due_while_paused_runs_after_the_resume()
    {
        var syncer = new StateSyncer(_sync, Slow, static () => 1, TimeProvider.System, NullLogger.Instance);
        syncer.Pause();
        Run(syncer);
        syncer.TriggerChanges();
        await Until.True(() => !syncer.IsChangeWaiting, "the pause is noticed");
        Assert.Null(_catalog.Node);
        syncer.Resume();
        await Until.True(() => _catalog.Node is not null, "the first full sync");
    }

    [Fact]
    public async Task Full_sync_repeats_and_survives_failures()
    {
        bool fail = true;
        _catalog.FailRead = () => Interlocked.Increment(ref _reads) > 0 && Volatile.Read(ref fail) ? "No cluster leader" : null;
        Start(new SyncIntervals { Full = TimeSpan.FromMilliseconds(20), Outage = TimeSpan.FromMilliseconds(20), ServerUp = TimeSpan.Zero });
        await Until.True(() => Volatile.Read(ref _reads) > 3, "several tries");
        Assert.Null(_catalog.Node);
        Volatile.Write(ref fail, false);
        await Until.True(() => _catalog.Node is not null, "success");
        int reads = Volatile.Read(ref _reads);
        await Until.True(() => Volatile.Read(ref _reads) > reads + 5, "further full syncs");
    }

    [Fact]
    public async Task New_server_triggers_a_full_sync_even_after_a_failure()
    {
        _catalog.FailRead = () => Interlocked.Increment(ref _reads) == 1 ? "No cluster leader" : null;
        StateSyncer syncer = Start(Slow);
        await Until.True(() => Volatile.Read(ref _reads) > 0, "the first full sync to fail");
        syncer.TriggerFull();
        await Until.True(() => _catalog.Node is not null, "a full sync");
    }

    [Fact]
    public async Task Node_whose_token_arrives_after_the_start_does_not_wait_for_the_next_full_sync()
    {
        int attempts = 0;
        _catalog.FailRegister = _ => Interlocked.Increment(ref attempts) <= 2 ? "Permission denied" : null;
        Start(Slow with { Retry = TimeSpan.FromMilliseconds(20) });
        await Until.True(() => _catalog.Node is not null, "an early retry");
    }

    [Fact]
    public async Task Missing_leader_is_an_error_only_after_the_first_sync()
    {
        var log = new LogLines();
        _catalog.FailRead = static () => "No cluster leader";
        StateSyncer syncer = Start(Slow, log);
        await Until.True(() => log.Lines.Contains("Warning: failed to sync remote state: error=No cluster leader"), "the warning");
        Assert.False(syncer.Settled.IsCompleted);

        _catalog.FailRead = static () => null;
        syncer.TriggerFull();
        await syncer.Settled.WaitAsync(Until.Deadline);
        _catalog.FailRead = static () => "No cluster leader";
        syncer.TriggerFull();

        await Until.True(() => log.Lines.Contains("Error: failed to sync remote state: error=No cluster leader"), "the error");
    }

    private StateSyncer Start(SyncIntervals intervals, ILogger? logger = null)
    {
        var syncer = new StateSyncer(_sync, intervals, static () => 1, TimeProvider.System, logger ?? NullLogger.Instance);
        Run(syncer);
        return syncer;
    }

    private void Run(StateSyncer syncer)
    {
        _state.SyncWanted = syncer.TriggerChanges;
        _running = Task.Run(() => syncer.RunAsync(_stop.Token));
    }
}
