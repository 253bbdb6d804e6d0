using System.Runtime;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Agent.Memory;

/// <summary>Periodically checks the heap, triggers GCs and trims the native heap while the agent runs.</summary>
internal sealed class HeapMonitor : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HeapRules _rules;
    private readonly ITimer _timer;

    public HeapMonitor(HeapRules rules, TimeProvider time)
    {
        _rules = rules;
        _timer = time.CreateTimer(static state => ((HeapMonitor)state!).Poll(), this, StartTime, Interval);
    }

    public void Dispose() => _timer.Dispose();

    private static void Trim() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

    /// <summary>
    /// Low-latency mode keeps the GC from pausing all threads to compact a fragmented heap. The mode is only temporary, because a heap
    /// whose values are constantly rewritten would otherwise never be compacted.
    /// </summary>
    private static void CollectInBackground()
    {
        GCLatencyMode usual = GCSettings.LatencyMode;
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        try
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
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
                case HeapAction.Trim:
                    Trim();
                    break;
            }

            // Closed TLS connections and compressors leave free memory that the GC's statistics do not show.
            CurrentPlatform.Processes.TrimNativeHeap();
        }
        finally
        {
            _gate.Exit();
        }
    }
}
