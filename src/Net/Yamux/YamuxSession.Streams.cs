namespace Consul.Fast.Net.Yamux;

/// <content>Opening, accepting, closing and removing streams. Methods whose names end in Locked require the lock.</content>
public sealed partial class YamuxSession
{
    /// <summary>
    /// Opens a stream without waiting. The SYN is sent with the first flush. Returns false if the session has ended, the peer accepts no
    /// more streams, stream IDs are exhausted (see <see cref="OpenFailure"/>), or 256 streams are unacknowledged.
    /// </summary>
    public bool TryOpenStream(out YamuxStream? stream)
    {
        lock (Gate) stream = OpenLocked();
        return stream is not null;
    }

    /// <summary>
    /// Like <see cref="TryOpenStream"/>, but waits while too many streams are unacknowledged. Returns null for the other failures.
    /// </summary>
    public ValueTask<YamuxStream?> OpenStreamAsync(CancellationToken cancellation) =>
        TryOpenStream(out YamuxStream? stream) || OpenFailure is not null
            ? new ValueTask<YamuxStream?>(stream)
            : WaitAndOpenAsync(cancellation);

    internal void CloseStream(YamuxStream stream)
    {
        bool claimed;
        bool isClosed;
        uint id = stream.Id;
        lock (Gate)
        {
            if (stream.IsRemoved || stream.IsFinQueued) return;
            isClosed = CloseLocked(stream);
            claimed = ClaimWriter();
        }

        if (isClosed) stream.Reader.End(id);
        if (claimed) Pump();
    }

    internal void ResetStream(YamuxStream stream, uint id, string failure)
    {
        bool claimed;
        lock (Gate)
        {
            if (stream.IsRemoved || stream.Id != id) return;
            if (!stream.IsSynPending) QueueReset(id);
            Fail(stream, failure);
            claimed = ClaimWriter();
        }

        stream.Reader.Abandon(id);
        if (claimed) Pump();
    }

    internal void ReleaseStream(YamuxStream stream)
    {
        bool claimed;
        stream.Writer.Pending.Clear();
        stream.Reader.Complete();
        lock (Gate)
        {
            if (stream.IsReleased) return;
            stream.IsReleased = true;
            if (stream.IsRemoved) Recycle(stream);
            else if (!stream.IsFinQueued) CloseLocked(stream);
            claimed = ClaimWriter();
        }

        if (claimed) Pump();
    }

    private async ValueTask<YamuxStream?> WaitAndOpenAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task wait;
            lock (Gate)
            {
                if (OpenLocked() is { } stream) return stream;
                if (OpenFailure is not null) return null;
                _openWait ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                wait = _openWait.Task;
            }

            await wait.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    private YamuxStream? OpenLocked()
    {
        if (OpenFailure is not null || _unacknowledged >= _settings.AcceptBacklog) return null;

        // The ID parity of incoming SYNs is not checked, so the peer may be using one of this side's IDs.
        while (_nextId < IdMax && _table.Find(_nextId) is not null) _nextId += 2;
        if (_nextId >= IdMax) return null;
        YamuxStream stream = RentStream();
        stream.Start(_nextId, inbound: false);
        _nextId += 2;
        _table.Add(stream.Id, stream);
        _unacknowledged++;
        return stream;
    }

    /// <summary>Handles a SYN. Returns a protocol error message, or null. The stream is null if it was rejected.</summary>
    private string? AdmitLocked(uint id, out YamuxStream? stream)
    {
        stream = null;
        if (_localGoAway)
        {
            QueueReset(id);
            return null;
        }

        if (_table.Find(id) is not null) return "duplicate stream initiated";
        if (_acceptor is null || _inbound >= _settings.MaxStreams)
        {
            QueueReset(id);
            if (!_limitLogged) YamuxLog.StreamRejected(_logger, _peer, id, _acceptor is null ? "none are accepted" : "too many are open");
            _limitLogged = true;
            return null;
        }

        stream = RentStream();
        stream.Start(id, inbound: true);
        _table.Add(id, stream);
        _inbound++;
        QueueControl(new FrameHeader(FrameType.WindowUpdate, FrameFlags.Ack, id, 0));
        return null;
    }

    /// <summary>Queues a FIN. Returns true if the stream never sent a frame, in which case it is removed instead.</summary>
    private bool CloseLocked(YamuxStream stream)
    {
        stream.IsFinQueued = true;
        if (stream.IsSynPending && stream.Queued.IsEmpty)
        {
            // A Consul server closes the whole connection if a stream ends without data, so never announce such a stream.
            stream.Failure = YamuxStream.StreamClosed;
            Remove(stream);
            return true;
        }

        SetDeadline(stream, _closing, _settings.StreamCloseTimeout);
        MakeReady(stream);
        return false;
    }

    private void AcknowledgeLocked(YamuxStream stream)
    {
        if (!stream.IsUnacknowledged) return;
        stream.IsUnacknowledged = false;
        _unacknowledged--;
        if (stream.TimedLink.List == _opening) _opening.Remove(stream);
        if (_openWait is null) return;
        _openWait.TrySetResult();
        _openWait = null;
    }

    /// <summary>Removes a stream that ended abnormally and wakes its writer. The caller must wake the reader, outside the lock.</summary>
    private void Fail(YamuxStream stream, string failure)
    {
        stream.Failure = failure;
        _ = stream.FailedSource?.CancelAsync();
        _ = stream.InputEndedSource?.CancelAsync();
        Remove(stream);
    }

    /// <summary>Removes a stream from the session. Later frames for its ID are ignored.</summary>
    private void Remove(YamuxStream stream)
    {
        _table.Remove(stream.Id);
        AcknowledgeLocked(stream);
        stream.SendLink.List?.Remove(stream);
        stream.TimedLink.List?.Remove(stream);
        _queuedBytes -= stream.Queued.Length;
        stream.Queued.Clear();
        stream.IsRemoved = true;
        stream.Writer.Wake(s_over);
        if (stream.IsReleased) Recycle(stream);
    }

    private YamuxStream RentStream()
    {
        if (_spare is not { } stream) return new YamuxStream(this, _pool);
        // Two RPCs would share the stream and receive each other's data.
        Invariant.Check(stream.IsRemoved, $"yamux stream {stream.Id} reused while open");
        _spare = stream.NextSpare;
        stream.NextSpare = null;
        _spares--;
        return stream;
    }

    /// <summary>
    /// Recycles a stream that has been removed and released. Only this frees the peer's stream slot, because the handler may still be
    /// working after a reset.
    /// </summary>
    private void Recycle(YamuxStream stream)
    {
        if (stream.IsInbound) _inbound--;
        stream.Reader.Recycle();
        if (_ended || _spares == SpareMax) return;
        stream.NextSpare = _spare;
        _spare = stream;
        _spares++;
    }
}
