using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Perf.State;

/// <summary>
/// Saves and restores one state in both formats of the snapshot store, in alternating rounds. During each save, a thread appends single
/// entries to a Raft log on the same disk. Restores read from the page cache.
/// </summary>
internal sealed class SnapshotComparison : IDisposable
{
    /// <summary>The highest state level whose new data directories have flat snapshots.</summary>
    private const int FlatLevel = 4;

    /// <summary>From the fourth snapshot on, the store overwrites a retired file, as a running server does.</summary>
    private const int WarmUpSaves = 3;

    private readonly OrderedDictionary<string, List<double>> _samples = [];
    private readonly StateStore _state;
    private readonly FasterRaftLog _log;
    private readonly FileSnapshotStore _snapshots;
    private ulong _index;

    private SnapshotComparison(StateStore state, string directory, int? maxLevel)
    {
        FormatVersion.Check(directory, maxLevel);
        _state = state;
        _log = FasterRaftLog.Open(directory);
        _snapshots = new FileSnapshotStore(directory, TimeProvider.System);
    }

    public static async Task RunAsync(StateStore state, string parent, int rounds)
    {
        string directory = Path.Combine(parent, $"snapshot-comparison-{Guid.NewGuid():N}");
        Directory.CreateDirectory(directory);
        try
        {
            using var flat = new SnapshotComparison(state, Path.Combine(directory, "flat"), FlatLevel);
            using var faster = new SnapshotComparison(state, Path.Combine(directory, "faster"), maxLevel: null);
            for (int round = -WarmUpSaves; round < rounds; round++)
            {
                SnapshotComparison[] order = round % 2 == 0 ? [flat, faster] : [faster, flat];
                foreach (SnapshotComparison format in order) await (round < 0 ? format.SaveAsync() : format.MeasureAsync());
            }

            Console.WriteLine($"{"",-36} {"flat",10} {"FASTER",10} {"ratio",6}");
            foreach ((string name, List<double> samples) in flat._samples)
            {
                (double before, double after) = (GetPercentile(samples, 0.5), GetPercentile(faster._samples[name], 0.5));
                Console.WriteLine(
                    string.Create(CultureInfo.InvariantCulture, $"{name,-36} {before,10:F2} {after,10:F2} {after / before,6:F2}"));
            }
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    public void Dispose() => _log.Dispose();

    private static double GetPercentile(List<double> values, double share) => values.Order().ElementAt((int)(values.Count * share));

    private async Task MeasureAsync()
    {
        List<double> latencies = [];
        SnapshotMeta? saved = null;
        await MeasureAsync("save", async () =>
        {
            using var stop = new CancellationTokenSource();
            Task writes = RepeatAsync(() => latencies.Add(WriteEntry()), TimeSpan.Zero, stop.Token);
            saved = await SaveAsync();
            await stop.CancelAsync();
            await writes;
        });
        Add("p99 of writes during the save, ms", GetPercentile(latencies, 0.99));
        Add("disk use, MB", new DirectoryInfo(Path.Combine(_snapshots.Location, saved!.Id)).GetFiles().Sum(file => file.Length) / 1e6);
        await MeasureAsync("restore", async () =>
        {
            using var timers = new TimerWheel(TimeProvider.System);
            await using Stream stream = _snapshots.Open(saved);
            new StateStore(new WatchHub(timers), TimeProvider.System).Restore(stream);
        });
    }

    private async Task MeasureAsync(string name, Func<Task> action)
    {
        StateRun.Settled();
        long peak = 0;
        using var stop = new CancellationTokenSource();
        Task sampling = RepeatAsync(() => peak = Math.Max(peak, Environment.WorkingSet), TimeSpan.FromMilliseconds(20), stop.Token);
        long start = Stopwatch.GetTimestamp();
        await action();
        Add($"{name}, ms", Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        await stop.CancelAsync();
        await sampling;
        Add($"peak memory of the {name}, MB", Math.Max(peak, Environment.WorkingSet) / 1e6);
    }

    /// <summary>Runs an action on its own thread, at least once, until the token is canceled.</summary>
    private static Task RepeatAsync(Action action, TimeSpan interval, CancellationToken stop) => Task.Factory.StartNew(
        () =>
        {
            do action();
            while (!stop.WaitHandle.WaitOne(interval));
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private async Task<SnapshotMeta> SaveAsync()
    {
        await using ISnapshotSink sink = _snapshots.Create(++_index, 1, ClusterConfiguration.Empty, 1);
        _state.Capture().WriteTo(sink.Stream, CancellationToken.None);
        return await sink.CommitAsync();
    }

    /// <returns>The latency in milliseconds.</returns>
    private double WriteEntry()
    {
        long start = Stopwatch.GetTimestamp();
        _log.Append([new LogEntry(_log.LastIndex + 1, 1, EntryType.Command, new byte[200])]);
        _log.Sync();
        return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
    }

    private void Add(string name, double sample)
    {
        _samples.TryAdd(name, []);
        _samples[name].Add(sample);
    }
}
