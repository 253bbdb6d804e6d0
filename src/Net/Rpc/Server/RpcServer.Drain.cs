using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Rpc;

/// <summary>Graceful shutdown: RPCs in flight finish, and no new ones start.</summary>
public sealed partial class RpcServer
{
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _draining;

    internal bool IsDraining => _draining;

    /// <summary>
    /// Stops accepting streams, closes each stream after its current RPC, and aborts the rest after <paramref name="limit"/>. RPCs are
    /// cancelled only at that point.
    /// </summary>
    public async Task DrainAsync(TimeSpan limit)
    {
        List<RpcChannel> channels = BeginDrain();
        YamuxSession[] sessions = [.. _sessions.Keys];
        foreach (YamuxSession session in sessions) session.GoAway();
        foreach (RpcChannel channel in channels) channel.Wake();
        Task timeout = Task.Delay(limit, _time);
        await Task.WhenAny(_drained.Task, timeout).ConfigureAwait(false);
        if (!_drained.Task.IsCompleted) RpcLog.DrainCutOff(Logger, InFlight);
        // The last replies may still be in the sessions' send queues.
        await Task.WhenAny(Task.WhenAll(sessions.Select(static session => session.WhenWrittenAsync())), timeout).ConfigureAwait(false);
        await _stopping.CancelAsync().ConfigureAwait(false);
        foreach (YamuxSession session in sessions) await session.CloseAsync().ConfigureAwait(false);
        foreach (RpcChannel channel in SnapshotChannels()) channel.Abort();
    }

    /// <summary>Aborts all remaining RPCs and streams immediately.</summary>
    public async ValueTask DisposeAsync()
    {
        await DrainAsync(TimeSpan.Zero).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private List<RpcChannel> BeginDrain()
    {
        lock (_gate)
        {
            _draining = true;
            if (_channels == 0) _drained.TrySetResult();
            RpcLog.Draining(Logger, _channels, InFlight);
        }

        return SnapshotChannels();
    }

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
