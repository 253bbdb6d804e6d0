using Consul.Fast.Consensus;
using Consul.Fast.Net;

namespace Consul.Fast.Cluster.Tests;

/// <summary>A Raft log whose syncs take virtual time.</summary>
internal sealed class SlowLogStore(ILogStore log, TimeProvider time) : ILogStore
{
    private readonly SemaphoreSlim _synced = new(0);
    private int _isWaiting;

    public TimeSpan SyncDelay { get; set; }

    public ulong FirstIndex => log.FirstIndex;

    public ulong LastIndex => log.LastIndex;

    public HardState HardState => log.HardState;

    /// <summary>Blocks the log writer's thread, which counts as idle meanwhile so that the clock can advance.</summary>
    public void Sync()
    {
        if (SyncDelay is { Ticks: > 0 } delay)
        {
            Volatile.Write(ref _isWaiting, 1);
            using ITimer timer = time.CreateTimer(_ => FinishSync(), null, delay, Timeout.InfiniteTimeSpan);
            DedicatedWork.Finish();
            _synced.Wait();
        }

        log.Sync();
    }

    /// <summary>Ends the delay of a sync that is in progress.</summary>
    public void FinishSync()
    {
        if (Interlocked.Exchange(ref _isWaiting, 0) == 0) return;
        DedicatedWork.Start();
        _synced.Release();
    }

    public void Append(ReadOnlySpan<LogEntry> entries) => log.Append(entries);

    public void SetHardState(HardState state) => log.SetHardState(state);

    public bool TryRead(ulong index, out LogEntry entry) => log.TryRead(index, out entry);

    public int Read(ulong first, Span<LogEntry> entries) => log.Read(first, entries);

    public int ReadHeads(ulong first, Span<LogEntry> entries) => log.ReadHeads(first, entries);

    public void TruncateHead(ulong index) => log.TruncateHead(index);

    public void Reset() => log.Reset();

    public void Dispose()
    {
        log.Dispose();
        _synced.Dispose();
    }
}
