using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Reaps the tombstones of deleted keys once no blocking query can need them. Tombstones are retained for 15 minutes, with a granularity of
/// 30 seconds. Used only by the leader loop.
/// </summary>
internal sealed class TombstoneReaper(
    StateStore store, CommandProposer commands, TimeProvider time, ILogger logger, IMetrics? metrics = null)
{
    public static readonly TimeSpan Granularity = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(15);

    /// <summary>Many tombstones are reaped in steps of at least this size, so that other writes do not wait for all of them.</summary>
    private const int StepSizeMin = 512;

    /// <summary>Limits the number of steps, because each one scans all tombstones.</summary>
    private const int StepsMax = 256;

    private readonly Queue<(long Added, ulong Index)> _bins = new();
    private ulong _newestIndex;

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
        while (_bins.TryPeek(out (long Added, ulong Index) bin) && time.GetElapsedTime(bin.Added) >= Ttl) reapIndex = _bins.Dequeue().Index;
        if (reapIndex == 0) return;
        long start = Stopwatch.GetTimestamp();
        foreach (ulong step in PlanSteps(reapIndex))
        {
            ProposalResult result = await commands.ProposeAsync(new TombstoneRequest { ReapIndex = step });
            if (result.Error is null) continue;
            ServerLog.ReapFailed(logger, step, result.Error);
            break;
        }

        metrics?.MeasureSince("leader.reapTombstones", start);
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
