using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Agent.Memory;

/// <summary>Looks after the memory of this process while an agent runs.</summary>
internal sealed class HeapKeeper : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HeapRules _rules = new();
    private readonly ITimer _timer;
    private readonly ITimer _afterStart;

    public HeapKeeper(TimeProvider time)
    {
        _timer = time.CreateTimer(static state => ((HeapKeeper)state!).Look(), this, Interval, Interval);
        _afterStart = time.CreateTimer(static _ => ReleaseProgram(), null, StartTime, Timeout.InfiniteTimeSpan);
    }

    public void Dispose()
    {
        _timer.Dispose();
        _afterStart.Dispose();
    }

    private static void ReleaseProgram()
    {
        try
        {
            UnusedPages.ReleaseProgram();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // They stay until the system wants them.
        }
    }

    private void Look()
    {
        // On a host that is short of processors the last look may not be over.
        if (!_gate.TryEnter()) return;
        try
        {
            switch (_rules.Look(HeapState.Now(), Interval))
            {
                case HeapAction.Collect:
                    GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
                    break;
                case HeapAction.Trim:
                    GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                    break;
            }
        }
        finally
        {
            _gate.Exit();
        }
    }
}
