using System.Threading.Channels;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Collects the nodes' coordinate updates and periodically writes them in batches. Only the newest update for each node and segment is
/// written, and the number per period is limited. Thread safe.
/// </summary>
/// <param name="period">The interval between writes. No timer runs while no update is pending.</param>
internal sealed class CoordinateBatcher(CommandProposer commands, TimeSpan period, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly BackgroundTask _task = new("coordinate batching", time, logger);
    private readonly Channel<bool> _reported = Channel.CreateBounded<bool>(1);
    private readonly long _created = time.GetTimestamp();
    private Dictionary<(string Node, string Segment), Update> _pending = [];
    private int _discarded;

    /// <summary>Queues an update, replacing any pending update for the same node and segment.</summary>
    /// <param name="isAllowed">Authorizes the update again when it is written, because its node may have been replaced by then.</param>
    public void Add(Coordinate coordinate, Func<bool> isAllowed)
    {
        (string Node, string Segment) key = (coordinate.Node, coordinate.Segment);
        lock (_gate)
        {
            if (_pending.Count == 0) _reported.Writer.TryWrite(true);
            if (_pending.Count < CoordinateLimits.BatchSize * CoordinateLimits.BatchesMax || _pending.ContainsKey(key))
                _pending[key] = new Update(coordinate, isAllowed);
            else _discarded++;
        }
    }

    public void Start() => _task.Start([RunAsync]);

    /// <summary>Writes the pending updates.</summary>
    internal async Task FlushAsync()
    {
        Dictionary<(string Node, string Segment), Update> taken;
        int discarded;
        lock (_gate)
        {
            if (_pending.Count == 0) return;
            (taken, _pending) = (_pending, []);
            (discarded, _discarded) = (_discarded, 0);
        }

        if (discarded > 0) ServerLog.CoordinatesDiscarded(logger, discarded);
        foreach (Update[] updates in taken.Values.Chunk(CoordinateLimits.BatchSize))
        {
            using WriteOrder.Turn turn = await commands.WaitForTurnAsync(CreateBatch(updates));
            ProposalResult result = await commands.ProposeAsync(CreateBatch(updates.Where(static each => each.IsAllowed())));
            if (ProposalError.Describe(result) is not { } error) continue;
            ServerLog.CoordinateBatchFailed(logger, error);
            return;
        }
    }

    public ValueTask DisposeAsync() => _task.StopAsync();

    private static CoordinateBatch CreateBatch(IEnumerable<Update> updates) => new([.. updates.Select(static each => each.Coordinate)]);

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await _reported.Reader.ReadAsync(stop);
            // As in Consul, an update waits only for the rest of the current period.
            await Task.Delay(period - TimeSpan.FromTicks(time.GetElapsedTime(_created).Ticks % period.Ticks), time, stop);
            await FlushAsync();
        }
    }

    private readonly record struct Update(Coordinate Coordinate, Func<bool> IsAllowed);
}
