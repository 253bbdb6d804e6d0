using System.Collections.Concurrent;
using Consul.Fast.Consensus.Node;

namespace Consul.Fast.Consensus.Tests.Fakes;

/// <summary>
/// The virtual time of a cluster of real nodes. It advances in small steps, each only after every node's loop and the Raft thread have
/// processed their queued work. A slow or stalled machine therefore slows the clock, and causes no timeout.
/// </summary>
internal sealed class RaftClock : IAsyncDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(20);

    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentDictionary<string, RaftNode> _nodes = new();
    private readonly Func<bool> _hasMessagesInFlight;
    private readonly Task _running;
    private volatile bool _isPaused, _isStopped;

    /// <param name="hasMessagesInFlight">Holds the clock while a network that does not use the Raft thread delivers messages.</param>
    public RaftClock(Func<bool>? hasMessagesInFlight = null)
    {
        _hasMessagesInFlight = hasMessagesInFlight ?? (static () => false);
        _running = Task.Run(RunAsync);
    }

    public TimeProvider Time => _time;

    /// <summary>Makes the clock wait for a started node, which replaces any earlier node with this ID.</summary>
    public void Follow(string id, RaftNode node) => _nodes[id] = node;

    /// <summary>Stops the clock, for statements between which no timeout may expire.</summary>
    public void Pause() => _isPaused = true;

    public void Resume() => _isPaused = false;

    public async ValueTask DisposeAsync()
    {
        _isStopped = true;
        await _running;
    }

    private async Task RunAsync()
    {
        using var ticks = new PeriodicTimer(s_step / 2);
        while (await ticks.WaitForNextTickAsync() && !_isStopped)
        {
            // In every role, the loop rejects a transfer to its own server without any effect.
            foreach ((string id, RaftNode node) in _nodes) await node.TransferLeadershipAsync(id);
            var marker = new Marker();
            RaftThread.Post(marker);
            await marker.Task;
            if (!_isPaused && !_hasMessagesInFlight()) _time.Advance(s_step);
        }
    }

    private sealed class Marker() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IThreadPoolWorkItem
    {
        public void Execute() => SetResult();
    }
}
