namespace Consul.Fast.Net.Yamux;

/// <content>All session timeouts, driven by one timer entry: pings, stalled writes, and streams that open or close too slowly.</content>
public sealed partial class YamuxSession
{
    private readonly YamuxTimer _timer;

    /// <summary>Streams whose SYN has not been acknowledged, oldest first.</summary>
    private readonly StreamList _opening = new(timed: true);

    /// <summary>Streams closed locally but not yet by the peer, oldest first.</summary>
    private readonly StreamList _closing = new(timed: true);

    private long _timerDue = long.MaxValue;
    private long _pingDue = long.MaxValue;
    private long _pongDue = long.MaxValue;
    private long _writeDue = long.MaxValue;
    private uint _pingNumber;

    /// <summary>True if data has arrived since the last check.</summary>
    private volatile bool _hasReceived;

    /// <summary>Called on the thread pool when the earliest deadline may have passed.</summary>
    internal void OnDeadline()
    {
        string? error;
        bool claimed = false;
        YamuxStream? late = null;
        uint lateId = 0;
        do
        {
            lock (Gate)
            {
                if (_ended) return;
                long now = Now;
                error = OverdueLocked(now);
                if (error is null)
                {
                    late = TakeLateLocked(now);
                    lateId = late?.Id ?? 0;
                    if (late is null)
                    {
                        PingLocked(now);
                        _timerDue = long.MaxValue;
                        Arm(NextDueLocked());
                    }

                    claimed |= HasWork && ClaimWriter();
                }
            }

            late?.Reader.Abandon(lateId);
        }
        while (late is not null && error is null);

        if (error is not null) Overdue(error);
        if (claimed) Pump();
    }

    private long Now => _timers.Time.GetTimestamp();

    private void StartKeepAlive()
    {
        lock (Gate)
        {
            if (_ended || _settings.KeepAliveInterval <= TimeSpan.Zero) return;
            _pingDue = Now + Stamps(_settings.KeepAliveInterval);
            Arm(_pingDue);
        }
    }

    private long Stamps(TimeSpan span) => (long)(span.TotalSeconds * _timers.Time.TimestampFrequency);

    /// <summary>Returns the error for the first missed session deadline, or null if there is none.</summary>
    private string? OverdueLocked(long now)
    {
        if (now >= _pongDue)
        {
            if (!_hasReceived) return "keepalive timeout";
            ListenLocked(now);
        }

        if (now >= Volatile.Read(ref _writeDue)) return "connection write timeout";
        return _opening.First is { } stream && now >= stream.Deadline ? "stream open timeout" : null;
    }

    private void Overdue(string text)
    {
        YamuxLog.Overdue(_logger, _peer, text);
        End(text);
    }

    /// <summary>Removes and resets a stream that the peer has not closed in time.</summary>
    private YamuxStream? TakeLateLocked(long now)
    {
        if (_closing.First is not { } stream || now < stream.Deadline) return null;
        YamuxLog.CloseTimeout(_logger, _peer, stream.Id);
        QueueReset(stream.Id);
        Fail(stream, YamuxStream.StreamClosed);
        return stream;
    }

    private void PingLocked(long now)
    {
        if (now < _pingDue) return;
        _pingDue = long.MaxValue;
        ListenLocked(now);
        QueueControl(new FrameHeader(FrameType.Ping, FrameFlags.Syn, 0, _pingNumber));
    }

    private void ListenLocked(long now)
    {
        _hasReceived = false;
        _pongDue = now + Stamps(_settings.PingTimeout ?? _settings.WriteTimeout);
    }

    /// <summary>Handles a ping reply. Replies with an unexpected ping ID are ignored.</summary>
    private void OnPingAckLocked(uint number)
    {
        if (_pongDue == long.MaxValue || number != _pingNumber) return;
        _pingNumber++;
        _pongDue = long.MaxValue;
        _pingDue = Now + Stamps(_settings.KeepAliveInterval);
        Arm(_pingDue);
    }

    private long NextDueLocked()
    {
        long due = Math.Min(Math.Min(_pingDue, _pongDue), Volatile.Read(ref _writeDue));
        if (_opening.First is { } opening) due = Math.Min(due, opening.Deadline);
        if (_closing.First is { } closing) due = Math.Min(due, closing.Deadline);
        return due;
    }

    private void SetDeadline(YamuxStream stream, StreamList list, TimeSpan limit)
    {
        if (limit <= TimeSpan.Zero)
        {
            stream.TimedLink.List?.Remove(stream);
            return;
        }

        stream.Deadline = Now + Stamps(limit);
        list.Append(stream);
        Arm(stream.Deadline);
    }

    /// <summary>
    /// Starts the deadline of a write that did not complete synchronously. Rearms the timer only if it would otherwise fire too late.
    /// </summary>
    private void StartWriteDeadline()
    {
        long due = Now + Stamps(_settings.WriteTimeout);
        Volatile.Write(ref _writeDue, due);
        if (due >= Volatile.Read(ref _timerDue)) return;
        lock (Gate) Arm(due);
    }

    private void Arm(long due)
    {
        if (due >= _timerDue || _ended) return;
        _timerDue = due;
        _timers.Schedule(_timer, TimeSpan.FromSeconds((due - Now) / (double)_timers.Time.TimestampFrequency));
    }
}
