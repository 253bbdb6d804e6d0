using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Tasks.Sources;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Net.Yamux;

/// <summary>
/// The receiving half of a stream: the read loop appends, one owner reads. A parked read resumes inline on the read loop.
/// </summary>
/// <remarks>
/// Follows the pipe contract without using a pipe: a pipe per stream is three times larger, holds its blocks until both ends complete, and
/// does not report how much was consumed, which window updates depend on. Every call from the read loop passes the target stream ID, so a
/// frame looked up before the object was reused cannot reach the new stream.
/// </remarks>
internal sealed class YamuxStreamReader(YamuxStream stream, MemoryPool<byte> pool)
    : PipeReader, IValueTaskSource<ReadResult>, ICancelableWait
{
    /// <summary>Granularity of the receive budget: the memory that even the smallest piece of unread data occupies.</summary>
    private const int ChargeUnit = 4096;

    private readonly Lock _gate = new();
    private ManualResetValueTaskSourceCore<ReadResult> _wait;
    private WaitCancellation? _cancellation;
    private ReceiveChain _chain = new(pool);
    private long _charged;
    private int _credit;
    private int _window;

    /// <summary>Whether data has had to wait for the owner since the last window update.</summary>
    private bool _hasLagged;
    private uint _id;
    private bool _waiting;
    private bool _reading;
    private bool _canceled;
    private bool _ended;
    private bool _discard;
    private bool _completed;

    /// <summary>True if there are unread bytes; may be stale.</summary>
    public bool HasUnread => _chain.Length > 0;

    /// <summary>Binds a new or recycled reader to a stream.</summary>
    public void Start(uint id)
    {
        lock (_gate)
        {
            _id = id;
            _window = YamuxSession.InitialWindow;
            _hasLagged = false;
            _credit = 0;
            _waiting = false;
            _reading = false;
            _canceled = false;
            _ended = false;
            _discard = false;
            _completed = false;
        }
    }

    /// <summary>Drops all data and unbinds the reader from its stream.</summary>
    public void Recycle()
    {
        lock (_gate)
        {
            _id = 0;
            _ended = true;
            _completed = true;
            Discard();
        }
    }

    /// <summary>Appends payload without waking the owner. Drops the payload if the reading half is closed.</summary>
    public void Append(uint id, ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (_id != id || _ended || _completed) return;
            _chain.Append(bytes);
        }
    }

    /// <summary>Wakes the owner to read appended data. Runs the owner's continuation synchronously.</summary>
    public void Notify(uint id)
    {
        ReadResult result;
        lock (_gate)
        {
            if (_id != id || !_waiting || !IsReady) return;
            result = Hand();
        }

        _wait.SetResult(result);
    }

    /// <summary>Marks the end of the stream; buffered bytes can still be read.</summary>
    public void End(uint id) => End(id, discard: false);

    /// <summary>Marks the end of the stream and drops bytes not yet returned to the owner.</summary>
    public void Abandon(uint id) => End(id, discard: true);

    /// <summary>
    /// Updates the receive budget after an append. Called after the owner has been notified, so bytes it consumes synchronously never touch
    /// the shared counters. Returns false if the budget is exceeded.
    /// </summary>
    public bool TryCharge(uint id)
    {
        lock (_gate)
        {
            if (_id != id) return true;
            _hasLagged = true;
            long added = Rounded(_chain.Length) - _charged;
            if (added <= 0) return true;
            _charged += added;
            return stream.Session.TryHoldUnread(added);
        }
    }

    public override bool TryRead(out ReadResult result)
    {
        lock (_gate)
        {
            ThrowIfCompleted();
            bool ready = IsReady;
            result = ready ? Hand() : default;
            return ready;
        }
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested) return ValueTask.FromCanceled<ReadResult>(cancellationToken);
        WaitCancellation? cancellation = null;
        short version;
        lock (_gate)
        {
            ThrowIfCompleted();
            if (_waiting) throw new InvalidOperationException("This stream already has a reader.");
            if (IsReady) return new ValueTask<ReadResult>(Hand());
            _wait.Reset();
            _waiting = true;
            version = _wait.Version;
            if (cancellationToken.CanBeCanceled) cancellation = new WaitCancellation(this, version, cancellationToken);
            _cancellation = cancellation;
        }

        cancellation?.Register();
        return new ValueTask<ReadResult>(this, version);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        int credit = 0;
        uint id;
        lock (_gate)
        {
            ThrowIfCompleted();
            id = _id;
            _reading = false;
            _credit += _chain.Take(consumed, examined);
            if (_discard) Discard();
            else Uncharge();
            if (IsCreditDue) credit = TakeCredit();
        }

        if (credit > 0) stream.Session.GrantWindow(stream, id, (uint)credit);
    }

    public override void CancelPendingRead()
    {
        ReadResult result;
        lock (_gate)
        {
            _canceled = true;
            if (!_waiting) return;
            result = Hand();
        }

        _wait.SetResult(result);
    }

    public override void Complete(Exception? exception = null)
    {
        lock (_gate)
        {
            _completed = true;
            _reading = false;
            Discard();
        }
    }

    void ICancelableWait.CancelWait(short version, CancellationToken token)
    {
        lock (_gate)
        {
            if (!_waiting || _wait.Version != version) return;
            _waiting = false;
        }

        _wait.SetException(new OperationCanceledException(token));
    }

    ReadResult IValueTaskSource<ReadResult>.GetResult(short token)
    {
        _cancellation?.Unregister();
        _cancellation = null;
        return _wait.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<ReadResult>.GetStatus(short token) => _wait.GetStatus(token);

    void IValueTaskSource<ReadResult>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wait.OnCompleted(continuation, state, token, flags);

    private static long Rounded(long bytes) => (bytes + ChargeUnit - 1) & ~(long)(ChargeUnit - 1);

    private bool IsReady => _chain.HasNew || _ended || _canceled;

    /// <summary>
    /// A window update is due at half an initial window, as in Go's yamux, or at any size when the owner has buffered a lot and is
    /// waiting for more: a message that fits in a window must not stall because the last half window was never announced.
    /// </summary>
    private bool IsCreditDue =>
        !_ended
        && (_credit >= YamuxSession.InitialWindow / 2
            || (_credit > 0 && !_chain.HasNew && _chain.Length >= YamuxSession.InitialWindow / 4));

    /// <summary>
    /// Returns the size of a window update. The window doubles while the owner consumes data as it arrives, so that only TCP limits a
    /// transfer over a long link. Otherwise the window shrinks by withholding credit, because the protocol cannot revoke any.
    /// </summary>
    private int TakeCredit()
    {
        int window = !_hasLagged && _chain.Length == 0 && stream.Session.HasSpareBudget
            ? Math.Min(2 * _window, YamuxSession.WindowMax) : Math.Max(_window - _credit, YamuxSession.InitialWindow);
        int credit = _credit + window - _window;
        (_window, _credit, _hasLagged) = (window, 0, false);
        return credit;
    }

    private void ThrowIfCompleted()
    {
        if (_completed) throw new InvalidOperationException("This reader was completed.");
    }

    private void End(uint id, bool discard)
    {
        ReadResult result;
        lock (_gate)
        {
            if (_id != id) return;
            _ended = true;
            if (discard && _reading) _discard = true;
            else if (discard) Discard();
            if (!_waiting) return;
            result = Hand();
        }

        _wait.SetResult(result);
    }

    /// <summary>Returns the buffered bytes, which the owner holds until it advances.</summary>
    private ReadResult Hand()
    {
        var result = new ReadResult(_chain.Bytes, isCanceled: _canceled, isCompleted: _ended);
        _canceled = false;
        _waiting = false;
        _reading = true;
        return result;
    }

    private void Discard()
    {
        _chain.Clear();
        _discard = false;
        Uncharge();
    }

    private void Uncharge()
    {
        if (_charged == 0) return;
        long freed = _charged - Rounded(_chain.Length);
        if (freed <= 0) return;
        _charged -= freed;
        stream.Session.ReleaseUnread(freed);
    }
}
