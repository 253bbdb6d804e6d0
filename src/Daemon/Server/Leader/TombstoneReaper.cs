using System.Diagnostics;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Reaps the tombstones of deleted keys once no blocking query can need them. Tombstones are retained for 15 minutes, with a granularity of
/// 30 seconds. Used only by the leader loop.
/// </summary>
/// <remarks>
/// Tombstones count toward the limit of the KV store. While they take more space than is still free, the oldest are reaped early, so that
/// a busy queue does not get its writes rejected. The price is that a watcher that pauses for over a minute can see a deletion late.
/// </remarks>
internal sealed class TombstoneReaper(
    StateStore store, CommandProposer commands, TimeProvider time, ILogger logger, IMetrics? metrics = null)
{
    public static readonly TimeSpan Granularity = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan EarlyTtl = TimeSpan.FromMinutes(1);

    /// <summary>Many tombstones are reaped in steps of at least this size, so that other writes do not wait for all of them.</summary>
    private const int StepSizeMin = 512;

    /// <summary>Limits the number of steps, because each one scans all tombstones.</summary>
    private const int StepsMax = 256;

    private readonly Queue<(long Added, ulong Index)> _bins = new();
    private ulong _newestIndex;

    /// <summary>Has the limit of the KV store; null if there is none.</summary>
    public KvStoreQuota? Quota { get; init; }

    /// <param name="lastIndex">Tombstones up to this index may exist from before this server became the leader.</param>
    public void Start(ulong lastIndex)
    {
        _bins.Clear();
        _newestIndex = 0;
        Add(lastIndex);
    }

    /// <summary>Records the latest tombstone index and reaps expired tombstones. Called once per <see cref="Granularity"/>.</summary>
    public async ValueTask RunAsync()
    {
        Add(store.Current.IndexOf("tombstones"));
        ulong reapIndex = 0;
        while (HasBinOlderThan(Ttl)) reapIndex = _bins.Dequeue().Index;
        bool isReaped = reapIndex == 0 || await ReapAsync(reapIndex);
        while (isReaped && HasBinOlderThan(EarlyTtl) && IsShortOfSpace()) isReaped = await ReapAsync(_bins.Dequeue().Index);
    }

    private bool HasBinOlderThan(TimeSpan age) => _bins.TryPeek(out (long Added, ulong Index) bin) && time.GetElapsedTime(bin.Added) >= age;

    private bool IsShortOfSpace()
    {
        ClusterState state = store.Current;
        return Quota?.Limit is > 0 and long limit && KvStoreSize.MeasureTombstones(state) > Math.Max(0, limit - Quota.Measure(state));
    }

    /// <returns>False if a proposal failed.</returns>
    private async ValueTask<bool> ReapAsync(ulong reapIndex)
    {
        long start = Stopwatch.GetTimestamp();
        string? error = null;
        foreach (ulong step in PlanSteps(reapIndex))
        {
            error = (await commands.ProposeAsync(new TombstoneRequest { ReapIndex = step })).Error;
            if (error is null) continue;
            ServerLog.ReapFailed(logger, step, error);
            break;
        }

        metrics?.MeasureSince("leader.reapTombstones", start);
        return error is null;
    }

    /// <summary>Returns ascending indexes up to <paramref name="reapIndex"/>, with similar numbers of tombstones between them.</summary>
    private IEnumerable<ulong> PlanSteps(ulong reapIndex)
    {
        List<ulong> indexes = store.Current.TombstoneIndexes(reapIndex);
        int size = Math.Max(StepSizeMin, indexes.Count / StepsMax);
        return indexes.Where((_, position) => position % size == size - 1).Append(reapIndex).Distinct();
    }

    private void Add(ulong index)
    {
        if (index <= _newestIndex) return;
        _newestIndex = index;
        _bins.Enqueue((time.GetTimestamp(), index));
    }
}
