using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// The receiving side of a connection. It waits with zero-byte reads and rents a block only when data is available, so an idle connection
/// never holds one.
/// </summary>
/// <remarks>
/// <para>.NET's stream pipe reader trusts zero-byte reads, but on Linux they can also complete for data that was already read, and the
/// reader then waits while holding a block. For plaintext, this reader instead does a non-blocking receive and releases the block if there
/// is no data. For TLS, the layer below does the same.</para>
/// <para>One reader at a time. A cancelled wait leaves its zero-byte read pending, which consumes nothing, and the next wait reuses it.
/// Continuations run on the thread that detects the data.</para>
/// </remarks>
internal sealed class ConnectionReader : PipeReader, IValueTaskSource<ReadResult>, ICancelableWait
{
    /// <summary>Minimum free space for appending to the current block instead of renting another.</summary>
    private const int FreeBytesMin = 4096;

    private readonly Lock _gate = new();
    private readonly Stream _stream;
    private readonly Action _onRead;
    private Socket? _socket;
    private ReceiveChain _chain;
    private ManualResetValueTaskSourceCore<ReadResult> _wait;
    private WaitCancellation? _cancellation;
    private ConfiguredValueTaskAwaitable<int>.ConfiguredValueTaskAwaiter _read;
    private Pending _pending;
    private bool _hasMore;
    private bool _waiting;
    private bool _canceled;
    private bool _ended;
    private bool _completed;

    /// <param name="socket">
    /// The non-blocking socket under a plaintext stream; null if data must be read through the stream, as with TLS.
    /// </param>
    public ConnectionReader(Stream stream, Socket? socket, MemoryPool<byte> pool)
    {
        _stream = stream;
        _socket = socket;
        _chain = new ReceiveChain(pool);
        _onRead = OnRead;
    }

    /// <summary>The kind of read that is pending on the stream.</summary>
    private enum Pending : byte
    {
        Nothing,

        /// <summary>A zero-byte read that waits for data and holds no buffer.</summary>
        Signal,

        /// <summary>A read into the end of the chain.</summary>
        Bytes,
    }

    private bool IsReady => _chain.HasNew || _ended || _canceled;

    /// <summary>Stops receiving from the socket directly, so that the stream sees every read.</summary>
    public void ReadOnlyThroughStream()
    {
        lock (_gate) _socket = null;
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
        bool started;
        short version;
        lock (_gate)
        {
            ThrowIfCompleted();
            if (_waiting) throw new InvalidOperationException("This connection already has a reader.");
            started = _pending == Pending.Nothing;
            try
            {
                if (IsReady || (started && TryReceive())) return new ValueTask<ReadResult>(Hand());
            }
            catch (Exception exception)
            {
                DropRead();
                return ValueTask.FromException<ReadResult>(exception);
            }

            _wait.Reset();
            _waiting = true;
            version = _wait.Version;
            if (cancellationToken.CanBeCanceled) cancellation = new WaitCancellation(this, version, cancellationToken);
            _cancellation = cancellation;
        }

        if (started) _read.UnsafeOnCompleted(_onRead);
        cancellation?.Register();
        return new ValueTask<ReadResult>(this, version);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        lock (_gate)
        {
            ThrowIfCompleted();
            _chain.Take(consumed, examined);
        }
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

    /// <summary>Releases the buffers. The stream stays open; closing it ends any pending read.</summary>
    public override void Complete(Exception? exception = null)
    {
        lock (_gate)
        {
            _completed = true;
            // A pending data read may still write into the chain.
            if (_pending != Pending.Bytes) _chain.Clear();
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

    private void OnRead()
    {
        ReadResult result = default;
        Exception? failure = null;
        bool again = false;
        lock (_gate)
        {
            try
            {
                FinishRead();
                if (!_waiting) return;
                again = !IsReady && !TryReceive();
                if (!again) result = Hand();
            }
            catch (Exception exception)
            {
                DropRead();
                // If no reader is waiting, the next read hits the same error.
                if (!_waiting) return;
                _waiting = false;
                failure = exception;
            }
        }

        if (failure is not null) _wait.SetException(failure);
        else if (again) _read.UnsafeOnCompleted(_onRead);
        else _wait.SetResult(result);
    }

    /// <summary>Receives data or EOF if available. Otherwise returns false and leaves a read pending on the stream.</summary>
    private bool TryReceive()
    {
        while (true)
        {
            if (!_hasMore)
            {
                if (!TryStart(Pending.Signal, Memory<byte>.Empty)) return false;
                FinishRead();
            }

            _hasMore = false;
            if (_socket is null)
            {
                if (!TryStart(Pending.Bytes, _chain.Reserve(FreeBytesMin))) return false;
                FinishRead();
                return true;
            }

            if (TryReceiveNow(_socket)) return true;
        }
    }

    private bool TryStart(Pending what, Memory<byte> buffer)
    {
#pragma warning disable CA2012 // Consumed once, in FinishRead.
        _read = _stream.ReadAsync(buffer).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
        _pending = what;
        return _read.IsCompleted;
    }

    private void FinishRead()
    {
        Pending what = _pending;
        _pending = Pending.Nothing;
        int count = _read.GetResult();
        if (what == Pending.Signal) _hasMore = true;
        else Took(count);
        if (_completed) _chain.Clear();
    }

    private bool TryReceiveNow(Socket socket)
    {
        Memory<byte> buffer = _chain.Reserve(FreeBytesMin);
        int count = socket.Receive(buffer.Span, SocketFlags.None, out SocketError error);
        if (error == SocketError.Success)
        {
            // A full block suggests that more data is available, so skip the next zero-byte read.
            _hasMore = count == buffer.Length;
            Took(count);
            return true;
        }

        _chain.ReleaseIfEmpty();
        if (error == SocketError.WouldBlock) return false;
        throw new SocketException((int)error);
    }

    private void Took(int count)
    {
        if (count > 0)
        {
            _chain.Commit(count);
            return;
        }

        _ended = true;
        _chain.ReleaseIfEmpty();
    }

    private void DropRead()
    {
        _pending = Pending.Nothing;
        if (_completed) _chain.Clear();
        else _chain.ReleaseIfEmpty();
    }

    private ReadResult Hand()
    {
        var result = new ReadResult(_chain.Bytes, isCanceled: _canceled, isCompleted: _ended);
        _canceled = false;
        _waiting = false;
        return result;
    }

    private void ThrowIfCompleted()
    {
        if (_completed) throw new InvalidOperationException("This reader was completed.");
    }
}
