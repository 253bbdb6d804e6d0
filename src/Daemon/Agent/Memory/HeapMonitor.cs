using System.Runtime;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Agent.Memory;

/// <summary>Periodically checks the heap and triggers GCs while the agent runs.</summary>
internal sealed class HeapMonitor : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HeapRules _rules = new();
    private readonly ITimer _timer;

    public HeapMonitor(TimeProvider time) =>
        _timer = time.CreateTimer(static state => ((HeapMonitor)state!).Poll(), this, StartTime, Interval);

    public void Dispose() => _timer.Dispose();

    private static void Trim()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        CurrentPlatform.Processes.TrimNativeHeap();
    }

    private static void Collect() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    /// <summary>
    /// Uses low-latency mode only temporarily, because a heap whose values are constantly rewritten would never be compacted in that mode.
    /// </summary>
    private static void CollectInBackground()
    {
        GCLatencyMode usual = GCSettings.LatencyMode;
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        try
        {
            Collect();
        }
        finally
        {
            GCSettings.LatencyMode = usual;
        }
    }

    private void Poll()
    {
        // On a CPU-starved host, the previous check may still be running.
        if (!_gate.TryEnter()) return;
        try
        {
            switch (_rules.Evaluate(HeapState.Now(), Interval))
            {
                case HeapAction.Collect:
                    CollectInBackground();
                    break;
                case HeapAction.CollectOrCompact:
                    Collect();
                    break;
                case HeapAction.Trim:
                    Trim();
                    break;
            }
        }
        finally
        {
            _gate.Exit();
        }
    }
}
