using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Rpc;

/// <summary>Identifies a pooled connection.</summary>
/// <param name="Lane">Zero-based index among the connections to the same server.</param>
internal readonly record struct RpcPoolKey(string Node, System.Net.IPEndPoint EndPoint, int Lane);

/// <summary>
/// A pooled connection, with a LIFO list of idle streams and a count of RPCs in flight. Once dropped, it accepts no more RPCs and closes
/// when the last one completes.
/// </summary>
internal sealed class RpcPoolConnection
{
    private readonly Lock _gate = new();
    private readonly List<RpcClientStream> _idle = [];
    private readonly IRpcSession _session;
    private readonly RpcPoolKey _key;
    private long _lastUsed;
    private long _reads;
    private int _calls;
    private bool _used = true;
    private bool _dropped;
    private bool _closing;

    public RpcPoolConnection(RpcPool pool, RpcPoolKey key, RpcServerAddress server, IRpcSession session)
    {
        Pool = pool;
        Server = server;
        _key = key;
        _session = session;
        Replies = new ReceiveShare(pool.Settings.Replies);
    }

    public RpcPool Pool { get; }

    public RpcServerAddress Server { get; }

    public ReceiveShare Replies { get; }

    /// <summary>Whether further RPCs should use another connection.</summary>
    public bool IsFull => Volatile.Read(ref _calls) >= Pool.Settings.CallsMax;

    /// <inheritdoc cref="IRpcSession.IsCloseAnnounced"/>
    public bool IsCloseAnnounced => _session.IsCloseAnnounced;

    /// <summary>Grows whenever a part of a reply arrives.</summary>
    public long Reads => Volatile.Read(ref _reads);

    /// <summary>Not atomic, because only the growth matters.</summary>
    public void NoteRead() => _reads++;

    /// <inheritdoc cref="IRpcSession.GetSendProgress"/>
    public SendProgress GetSendProgress() => _session.GetSendProgress();

    /// <summary>Starts watching for the end of the session.</summary>
    public void Start()
    {
        RpcLog.ConnectionOpened(Pool.Logger, Server.Node, Server.EndPoint);
        _ = WatchAsync();
    }

    /// <summary>Sends an RPC on an idle or new stream. Returns false, without sending, if that would require waiting.</summary>
    public bool TrySend(RpcPendingCall call, CancellationToken cancellation)
    {
        if (!TryAcquire(out RpcClientStream? stream)) return false;
        for (; stream is not null; stream = TakeIdle())
        {
            if (stream.TrySend(call, cancellation)) return true;
        }

        if (_session.TryOpenStream(out IRpcStream? opened) && Adopt(opened!).TrySend(call, cancellation)) return true;
        Leave();
        return false;
    }

    /// <summary>Like <see cref="TrySend"/>, but waits for a stream. Returns null if the RPC was sent, otherwise the error.</summary>
    public async ValueTask<string?> SendAsync(RpcPendingCall call, CancellationToken cancellation)
    {
        if (TrySend(call, cancellation)) return null;
        if (!TryAcquire(out RpcClientStream? stream)) return OpenFailure;
        bool sent = stream is not null && stream.TrySend(call, cancellation);
        try
        {
            if (!sent)
            {
                IRpcStream? opened = await _session.OpenStreamAsync(cancellation).ConfigureAwait(false);
                sent = opened is not null && Adopt(opened).TrySend(call, cancellation);
            }
        }
        finally
        {
            if (!sent) Leave();
        }

        return sent ? null : OpenFailure;
    }

    /// <summary>Returns a finished RPC's stream to the free list if possible. Returns false if the stream must be closed instead.</summary>
    public bool Return(RpcClientStream stream, bool keep)
    {
        bool close;
        bool retained;
        lock (_gate)
        {
            retained = keep && !_dropped && _idle.Count < Pool.Settings.IdleStreamsMax;
            if (retained) _idle.Add(stream);
            close = LeaveLocked();
        }

        if (close) Close();
        return retained;
    }

    /// <summary>Removes a closed stream from the free list.</summary>
    public void Forget(RpcClientStream stream)
    {
        lock (_gate) _idle.Remove(stream);
    }

    /// <summary>Removes the connection from the pool. It closes once no RPCs are in flight.</summary>
    public void Drop(string reason)
    {
        bool close;
        lock (_gate)
        {
            if (_dropped) return;
            _dropped = true;
            _idle.Clear();
            close = _calls == 0 && !_closing;
            _closing |= close;
        }

        RpcLog.ConnectionClosed(Pool.Logger, Server.Node, Server.EndPoint, reason);
        Pool.Remove(_key, this);
        if (close) Close();
    }

    /// <summary>Drops the connection if it has been unused for the pool's idle time. Called about once a second.</summary>
    public void Reap(TimeProvider time)
    {
        long now = time.GetTimestamp();
        lock (_gate)
        {
            if (_used || _calls > 0)
            {
                // RPCs only set a flag, so that they don't have to read the clock.
                _used = false;
                _lastUsed = now;
                return;
            }

            if (time.GetElapsedTime(_lastUsed, now) < Pool.Settings.IdleTime) return;
        }

        Drop("idle");
    }

    /// <summary>Closes the connection, failing any RPCs in flight.</summary>
    public async ValueTask CloseAsync(string reason)
    {
        Drop(reason);
        await _session.CloseAsync().ConfigureAwait(false);
        await _session.Completion.ConfigureAwait(false);
    }

    private string OpenFailure => _session.OpenFailure ?? RpcErrors.SessionShutdown;

    private bool TryAcquire(out RpcClientStream? stream)
    {
        stream = null;
        // After GoAway, the server may close an idle stream while a request is on its way.
        if (_session.OpenFailure is not null) return false;
        lock (_gate)
        {
            if (_dropped) return false;
            _calls++;
            _used = true;
            stream = PopIdle();
        }

        return true;
    }

    private RpcClientStream? TakeIdle()
    {
        lock (_gate) return PopIdle();
    }

    private RpcClientStream? PopIdle()
    {
        int last = _idle.Count - 1;
        if (last < 0) return null;
        RpcClientStream stream = _idle[last];
        _idle.RemoveAt(last);
        return stream;
    }

    private RpcClientStream Adopt(IRpcStream opened)
    {
        var stream = new RpcClientStream(this, opened);
        stream.Start();
        return stream;
    }

    private void Leave()
    {
        bool close;
        lock (_gate) close = LeaveLocked();
        if (close) Close();
    }

    /// <summary>Decrements the RPC count. Returns true for the one caller that must close the session.</summary>
    private bool LeaveLocked()
    {
        if (--_calls > 0 || !_dropped || _closing) return false;
        return _closing = true;
    }

    private void Close() => _ = CloseSessionAsync();

    private async Task CloseSessionAsync()
    {
        try
        {
            await _session.CloseAsync().ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            RpcLog.ClientDefect(Pool.Logger, Server.Node, exception);
        }
    }

    private async Task WatchAsync()
    {
        await _session.Completion.ConfigureAwait(false);
        Drop(_session.CloseText ?? RpcErrors.EndOfFile);
    }
}
