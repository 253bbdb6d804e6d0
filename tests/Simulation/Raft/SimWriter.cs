using Consul.Fast.Consensus;
using Consul.Fast.Net;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// The log writer of a simulated server. Runs one sync at a time and batches writes queued meanwhile into the next sync. A crash during a
/// sync persists all, none or a prefix of the batch. The real log persists all or nothing; a prefix is what another log implementation may
/// leave, and none of it was acknowledged.
/// </summary>
internal sealed class SimWriter(SimDisk disk, VirtualTime time, SeededRandom random, Action<Write, bool> settled)
{
    private readonly List<Write> _queued = [];
    private List<Write>? _syncing;
    private List<Write>? _failed;
    private int _failedGeneration = -1;
    private ulong _truncateTo;
    private int _life;

    /// <summary>When set, all syncs fail.</summary>
    public bool Faulty { get; set; }

    /// <summary>When set, syncs that contain entries fail, but the term and vote are still persisted.</summary>
    public bool RejectsEntries { get; set; }

    /// <summary>The rate of syncs that take one to two seconds, per thousand.</summary>
    public ulong SlowPerMille { get; set; }

    /// <summary>No sync completes before this time.</summary>
    public TimeSpan StalledUntil { get; set; }

    /// <summary>The time that is added to every sync.</summary>
    public TimeSpan Latency { get; set; }

    public void Enqueue(Write write)
    {
        // Drop a write that depends on a failed write and was issued before the core learned of the failure.
        if (write.Generation <= _failedGeneration) return;
        _queued.Add(write);
        if (_syncing is null) Begin();
    }

    /// <summary>Removes the oldest entries in the next sync.</summary>
    public void TruncateHead(ulong index)
    {
        _truncateTo = Math.Max(_truncateTo, index);
        if (_syncing is null) Begin();
    }

    public void Crash()
    {
        _life++;
        // A failed batch may still have reached the disk, unless a later batch overwrote it.
        List<Write>? open = _syncing ?? _failed;
        if (open is not null)
        {
            ulong fate = random.Below(3u);
            if (fate == 0) PersistWhole(open);
            else if (fate == 1) PersistPart(open);
        }

        _syncing = null;
        _failed = null;
        _failedGeneration = -1;
        _truncateTo = 0;
        _queued.Clear();
    }

    private void Begin()
    {
        if (_queued.Count == 0 && _truncateTo == 0) return;
        int life = _life;
        _syncing = [.. _queued];
        _queued.Clear();
        bool slow = random.Below(1000u) < SlowPerMille;
        TimeSpan duration = Latency + random.Spread(slow ? TimeSpan.FromSeconds(1) : TimeSpan.FromMilliseconds(1));
        if (StalledUntil - time.Now > duration) duration = StalledUntil - time.Now;
        time.After(duration, () =>
        {
            if (life == _life) End();
        });
    }

    private void End()
    {
        List<Write> batch = _syncing!;
        _syncing = null;
        bool success = !Faulty && !(RejectsEntries && batch.Exists(static write => write.Entries.Length > 0));
        if (success)
        {
            _failed = null;
            PersistWhole(batch);
            if (_truncateTo > 0) disk.TruncateHead(_truncateTo);
            _truncateTo = 0;
        }
        else
        {
            _truncateTo = 0;
            if (batch.Count > 0)
            {
                _failed = batch;
                _failedGeneration = batch[^1].Generation;
                _queued.Clear();
            }
        }

        if (batch.Count > 0) Notify(batch[^1], success);
        if (_syncing is null) Begin();
    }

    /// <summary>Notifies the core immediately or after a short delay, during which more writes may be queued or become durable.</summary>
    private void Notify(Write last, bool success)
    {
        if (random.Below(4) > 0)
        {
            settled(last, success);
            return;
        }

        int life = _life;
        time.After(TimeSpan.FromMicroseconds(random.Below(1500)), () =>
        {
            if (life == _life) settled(last, success);
        });
    }

    private void PersistWhole(List<Write> batch)
    {
        foreach (Write write in batch)
        {
            if (write.Reset) disk.Reset();
            if (write.HardState is { } state) disk.SetHardState(state);
            disk.Append(write.Entries);
        }
    }

    private void PersistPart(List<Write> batch)
    {
        int pieces = batch.Sum(w => w.Entries.Length + 1);
        int left = (int)random.Below((ulong)pieces);
        foreach (Write write in batch)
        {
            if (left-- == 0) return;
            if (write.Reset) disk.Reset();
            if (write.HardState is { } state) disk.SetHardState(state);
            int entries = Math.Min(left, write.Entries.Length);
            disk.Append(write.Entries.AsSpan(0, entries));
            left -= entries;
            if (entries < write.Entries.Length) return;
        }
    }
}

internal sealed record Write(long Id, int Generation, bool Reset, HardState? HardState, LogEntry[] Entries);
