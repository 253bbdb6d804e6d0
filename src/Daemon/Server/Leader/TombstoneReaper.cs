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
        ProposalResult result = await commands.ProposeAsync(new TombstoneRequest { ReapIndex = reapIndex });
        metrics?.MeasureSince("leader.reapTombstones", start);
        if (result.Error is not null) ServerLog.ReapFailed(logger, reapIndex, result.Error);
    }

    private void Add(ulong index)
    {
        if (index <= _newestIndex) return;
        _newestIndex = index;
        _bins.Enqueue((time.GetTimestamp(), index));
    }
}
