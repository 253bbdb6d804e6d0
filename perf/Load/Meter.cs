using System.Diagnostics;

namespace Consul.Fast.Perf.Load;

/// <summary>Runs request loops concurrently and measures them and the processes involved.</summary>
internal sealed class Meter(LoadOptions options)
{
    private readonly TimeSpan? _serverCpu = options.Use()?.Cpu;
    private readonly TimeSpan _clientCpu = Environment.CpuUsage.TotalTime;
    private readonly long _begin = Stopwatch.GetTimestamp();

    private TimeSpan Elapsed => Stopwatch.GetElapsedTime(_begin);

    /// <summary>False once the run's duration has elapsed.</summary>
    public bool IsRunning => Elapsed < options.Duration;

    /// <summary>Runs one loop per recorder and waits for all loops to finish.</summary>
    public static async Task<LoadReport> RunAsync(LoadOptions options, int loops, Func<int, Meter, Recorder, Task> loop)
    {
        var meter = new Meter(options);
        Recorder[] recorders = [.. Enumerable.Range(0, loops).Select(_ => new Recorder())];
        await Task.WhenAll(recorders.Select((recorder, number) => Task.Run(() => loop(number, meter, recorder))));
        return meter.Report(recorders);
    }

    public LoadReport Report(params Recorder[] recorders) => new(
        options.Work,
        recorders.Sum(recorder => recorder.Failures),
        Elapsed,
        [.. recorders.SelectMany(recorder => recorder.Latencies).Order()],
        options.Use()?.Cpu - _serverCpu,
        Environment.CpuUsage.TotalTime - _clientCpu);
}

/// <summary>The measurements of one loop.</summary>
internal sealed class Recorder
{
    public List<long> Latencies { get; } = [];

    public long Failures { get; private set; }

    /// <summary>Records a request that started at <paramref name="begin"/> and has just completed. A failure is not throughput.</summary>
    public void Add(long begin, bool succeeded)
    {
        if (succeeded) Latencies.Add(Stopwatch.GetTimestamp() - begin);
        else Failures++;
    }
}
