using System.Diagnostics;
using Consul.Fast.Daemon.Cli.Bench;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Runs many blocking queries on one key. Measures how long a change takes to reach all of them, and the cost to the server.
/// </summary>
internal static class WatchRun
{
    /// <summary>The delay between the last query of a round and the change, so that all queries are parked.</summary>
    private static readonly TimeSpan s_settle = TimeSpan.FromMilliseconds(500);

    public static async Task<LoadReport> ExecuteAsync(LoadOptions options)
    {
        using BenchConnection writer = await HttpConnection.OpenAsync(options);
        await writer.QueryAsync(Requests.Put($"/v1/kv/{Requests.Key}", options.ValueBytes));
        ulong index = (await writer.QueryAsync(Requests.Get($"/v1/kv/{Requests.Key}"))).Index;
        long? before = options.PrivateMemory();
        long? asleep = null;
        var watchers = new BenchConnection[options.Connections];
        for (int i = 0; i < watchers.Length; i++) watchers[i] = await HttpConnection.OpenAsync(options);
        var meter = new Meter(options);
        var recorder = new Recorder();
        TimeSpan? waking = TimeSpan.Zero;
        for (int round = 0; round < options.Rounds; round++)
        {
            byte[] query = Requests.Get($"/v1/kv/{Requests.Key}?index={index}&wait=60s");
            foreach (BenchConnection watcher in watchers) await watcher.SendAsync(query, default);
            await Task.Delay(s_settle);
            asleep ??= options.PrivateMemory();
            waking -= options.Use()?.Cpu;
            long begin = Stopwatch.GetTimestamp();
            await writer.QueryAsync(Requests.Put($"/v1/kv/{Requests.Key}?flags={round + 1}", options.ValueBytes));
            ulong reached = index;
            foreach (BenchConnection watcher in watchers)
            {
                (int status, reached, _) = await watcher.ReceiveAsync(default);
                recorder.Add(begin, status == 200 && reached > index);
            }

            waking += options.Use()?.Cpu;
            index = reached;
        }

        LoadReport report = meter.Report(recorder);
        foreach (BenchConnection watcher in watchers) watcher.Dispose();
        return report with { ConnectionBytes = (double?)(asleep - before) / watchers.Length, WakingCpu = waking };
    }
}
