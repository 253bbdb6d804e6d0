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
/// <param name="period">The delay between the first pending update and the write.</param>
internal sealed class CoordinateBatcher(CommandProposer commands, TimeSpan period, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly BackgroundTask _task = new("coordinate batching", time, logger);
    private readonly Channel<bool> _reported = Channel.CreateBounded<bool>(1);
    private Dictionary<(string Node, string Segment), Coordinate> _pending = [];
    private int _discarded;

    /// <summary>Queues an update, replacing any pending update for the same node and segment.</summary>
    public void Add(Coordinate coordinate)
    {
        (string Node, string Segment) key = (coordinate.Node, coordinate.Segment);
        lock (_gate)
        {
            if (_pending.Count == 0) _reported.Writer.TryWrite(true);
            if (_pending.Count < CoordinateLimits.BatchSize * CoordinateLimits.BatchesMax || _pending.ContainsKey(key))
                _pending[key] = coordinate;
            else _discarded++;
        }
    }

    public void Start() => _task.Start([RunAsync]);

    /// <summary>Writes the pending updates.</summary>
    internal async Task FlushAsync()
    {
        Dictionary<(string Node, string Segment), Coordinate> taken;
        int discarded;
        lock (_gate)
        {
            if (_pending.Count == 0) return;
            (taken, _pending) = (_pending, []);
            (discarded, _discarded) = (_discarded, 0);
        }

        if (discarded > 0) ServerLog.CoordinatesDiscarded(logger, discarded);
        foreach (Coordinate[] batch in taken.Values.Chunk(CoordinateLimits.BatchSize))
        {
            ProposalResult result = await commands.ProposeAsync(new CoordinateBatch(batch));
            if (ProposalError.Describe(result) is not { } error) continue;
            ServerLog.CoordinateBatchFailed(logger, error);
            return;
        }
    }

    public ValueTask DisposeAsync() => _task.StopAsync();

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await _reported.Reader.ReadAsync(stop);
            await Task.Delay(period, time, stop);
            await FlushAsync();
        }
    }
}
