using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Graceful shutdown. A caller cannot retry a write whose stream was closed under it, so the streams stay open until the callers have
/// stopped using them.
/// </summary>
public sealed partial class RpcServer
{
    /// <summary>The prefix makes callers in other datacenters retry any RPC, and the suffix those in this one, including Consul.</summary>
    internal const string StoppingError = RpcErrors.GettingClientPrefix + "server is stopping: " + RpcErrors.NoLeader;

    /// <summary>The time that callers get to react to GoAway or to a rejection.</summary>
    private static readonly TimeSpan s_drainInterval = TimeSpan.FromMilliseconds(100);

    private volatile DrainPhase _phase;
    private volatile bool _hasNewRequests;

    private enum DrainPhase
    {
        Serving,

        /// <summary>GoAway was sent, and the requests that cross it are served.</summary>
        Announced,

        /// <summary>New RPCs are rejected, because Consul and earlier releases keep using their idle streams after GoAway.</summary>
        Rejecting,
        Closed,
    }

    internal bool IsClosed => _phase == DrainPhase.Closed;

    /// <summary>
    /// Sends the callers away, waits until requests have stopped arriving and all have their replies, and closes the connections. That
    /// aborts blocking queries, and any RPC that outlasts <paramref name="limit"/>. Close the listener first, or the callers reconnect.
    /// </summary>
    public async Task DrainAsync(TimeSpan limit)
    {
        RpcLog.Draining(Logger, Channels, InFlight);
        Advance(DrainPhase.Announced);
        foreach (YamuxSession session in _sessions.Keys) session.AnnounceClose();
        Task timeout = Task.Delay(limit, _time);
        bool isInUse = Sessions > 0 || Channels > 0;
        while (isInUse && !timeout.IsCompleted)
        {
            _hasNewRequests = false;
            await timeout.WaitAtMostAsync(s_drainInterval, _time, CancellationToken.None);
            Advance(DrainPhase.Rejecting);
            isInUse = _hasNewRequests || CountRepliesDue() > 0;
        }

        // The last replies may still be in the sessions' send queues.
        Task written = Task.WhenAll(_sessions.Keys.Select(static session => session.WhenWrittenAsync()));
        await Task.WhenAny(written, timeout).ConfigureAwait(false);
        if (CountRepliesDue() is > 0 and int due) RpcLog.DrainCutOff(Logger, due);
        await CloseAsync().ConfigureAwait(false);
    }

    /// <summary>Aborts all remaining RPCs and streams immediately.</summary>
    public async ValueTask DisposeAsync()
    {
        await CloseAsync().ConfigureAwait(false);
        _stopping.Dispose();
    }

    /// <summary>Records a request that arrives during a drain. Returns false if it must fail with <see cref="StoppingError"/>.</summary>
    internal bool TryAccept()
    {
        if (_phase == DrainPhase.Serving) return true;
        _hasNewRequests = true;
        return _phase == DrainPhase.Announced;
    }

    private async Task CloseAsync()
    {
        if (!Advance(DrainPhase.Closed)) return;
        YamuxSession[] sessions = [.. _sessions.Keys];
        foreach (YamuxSession session in sessions) session.GoAway();
        foreach (RpcChannel channel in SnapshotChannels()) channel.Wake();
        foreach (YamuxSession session in sessions) await session.CloseAsync().ConfigureAwait(false);
        foreach (RpcChannel channel in SnapshotChannels()) channel.Abort();
        // Must come last: callers retry a read whose stream has closed, but the error of a cancelled method would be final.
        await _stopping.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>Returns false if the phase was already reached, because the server can be disposed during a drain.</summary>
    private bool Advance(DrainPhase phase)
    {
        lock (_gate)
        {
            if (_phase >= phase) return false;
            _phase = phase;
            return true;
        }
    }

    private int CountRepliesDue() => SnapshotChannels().Count(static channel => channel.IsReplyDue);

    private List<RpcChannel> SnapshotChannels()
    {
        var channels = new List<RpcChannel>();
        lock (_gate)
        {
            for (RpcChannel? channel = _firstChannel; channel is not null; channel = channel.Next) channels.Add(channel);
        }

        return channels;
    }
}
