using System.Collections.Concurrent;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Daemon.Xds.Watches.Core;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

public sealed class MeshWatcherTests : IDisposable
{
    private static readonly Formula s_both = new("both", static snapshot => snapshot.Get(new Input(0)) + snapshot.Get(new Input(1)));

    private readonly FakeTimeProvider _time = new();
    private readonly LogLines _log = new();
    private readonly Sources _sources = new();
    private readonly MeshWatcher _watcher;

    public MeshWatcherTests() => _watcher = new MeshWatcher(Formula.Agent, _sources, _time, _log);

    public void Dispose() => _watcher.Dispose();

    [Fact]
    public async Task A_source_that_never_loads_delays_the_result_only_until_the_timeout()
    {
        using MeshWatch<string> watch = Watch(s_both);
        (await _sources.FindAsync(new Input(0))).Set("near");
        await _sources.FindAsync(new Input(1));
        await FlushAsync();
        Assert.Null(watch.Value);

        _time.Advance(RunningSource.FirstLoadTimeout);
        await Until.True(() => watch.Value == "near");
    }

    [Fact]
    public async Task Failures_keep_the_value_and_are_logged_once_per_error_up_to_a_limit()
    {
        using MeshWatch<string> watch = Watch(new Input(0));
        ISourceSink sink = await _sources.FindAsync(new Input(0));
        sink.Set("known");
        sink.ReportFailure("no servers");
        sink.ReportFailure("no servers");
        Assert.Single(_log.Lines);

        for (int i = 0; i < 100; i++) sink.ReportFailure($"error {i}");
        await FlushAsync();
        Assert.Equal(("known", WatchLog.Burst), (watch.Value, _log.Lines.Count));
    }

    [Fact]
    public async Task A_burst_during_a_pass_is_computed_once_and_a_warning_is_logged_once()
    {
        using var proceed = new ManualResetEventSlim();
        var seen = new ConcurrentQueue<string>();
        using MeshWatch<string> watch = Watch(new Formula("slow", snapshot =>
        {
            snapshot.Warn("ignored");
            if (snapshot.Get(new Input(0)) is not { } value) return null;
            seen.Enqueue(value);
            return proceed.Wait(Until.Deadline) ? value : null;
        }));
        ISourceSink sink = await _sources.FindAsync(new Input(0));
        sink.Set("first");
        await Until.True(() => !seen.IsEmpty);

        for (int i = 1; i <= 100; i++) sink.Set($"change {i}");
        proceed.Set();
        await Until.True(() => watch.Value == "change 100");
        Assert.Equal(["first", "change 100"], seen);
        Assert.Single(_log.Lines);
    }

    [Fact]
    public async Task A_source_is_shared_by_token_and_stops_with_its_last_watch()
    {
        using MeshWatch<string> first = Watch(s_both), second = Watch(new Input(0)), other = Watch(new Input(0), "other");
        await Until.True(() => _sources.Running.Count == 3);

        first.Dispose();
        await Until.True(() => _sources.Running.Count == 2);
        (await _sources.FindAsync(new Input(0))).Set("private");
        await Until.True(() => second.Value == "private");
        Assert.Null(other.Value);

        _watcher.Dispose();
        await Until.True(() => _sources.Running.IsEmpty);
    }

    [Fact]
    public async Task A_proxy_reads_with_the_token_of_its_registration_or_the_default_token()
    {
        using MeshWatch<string> watch = _watcher.WatchProxy("web", new Input(0), static () => { });
        ISourceSink registration = await _sources.FindAsync(new ProxyTokenQuery("web"));
        registration.Set("");
        (await _sources.FindAsync(new DefaultTokenQuery())).Set("default");
        (await _sources.FindAsync(new Input(0), "default")).Set("as default");
        await Until.True(() => watch.Value == "as default");

        registration.Set("own");
        (await _sources.FindAsync(new Input(0), "own")).Set("as own");
        await Until.True(() => watch.Value == "as own" && _sources.Running.Count == 2);
    }

    private MeshWatch<string> Watch(MeshQuery<string> query, string token = "") => _watcher.Watch(query, token, static () => { });

    /// <summary>Waits until a pass has ended that includes all earlier changes.</summary>
    private async Task FlushAsync()
    {
        for (int pass = 0; pass < 2; pass++)
        {
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _watcher.Post(_ => started.SetResult());
            await started.Task;
        }
    }

    private sealed class Sources : IMeshSources
    {
        public ConcurrentDictionary<(MeshQuery, string), ISourceSink> Running { get; } = [];

        public async Task FollowAsync(MeshQuery query, MeshReader reader, ISourceSink sink, CancellationToken stop)
        {
            Running[(query, reader.Token)] = sink;
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Running.TryRemove((query, reader.Token), out _);
        }

        public async Task<ISourceSink> FindAsync(MeshQuery query, string token = "")
        {
            await Until.True(() => Running.ContainsKey((query, token)));
            return Running[(query, token)];
        }
    }
}
