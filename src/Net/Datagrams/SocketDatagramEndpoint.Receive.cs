using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Datagrams;

/// <summary>
/// The receive path. Only one receive runs at a time, and the endpoint itself is its value task source, so waiting does not allocate. A
/// receive completes synchronously if datagrams are available, otherwise on a thread pool thread.
/// </summary>
internal abstract partial class SocketDatagramEndpoint : IValueTaskSource<int>, IThreadPoolWorkItem
{
    /// <summary>
    /// Maximum consecutive batches before the receiver yields to the thread pool. At 32 datagrams each, this is a few hundred microseconds
    /// of work, while yielding costs about one microsecond.
    /// </summary>
    private const int TurnsMax = 16;

    private readonly Action _resume;
    private ManualResetValueTaskSourceCore<int> _source;
    private ConfiguredValueTaskAwaitable<int>.ConfiguredValueTaskAwaiter _readable;
    private DatagramBatch? _batch;
    private bool _isDrained;
    private int _turns;
    private int _receiving;

    public ValueTask<int> ReceiveAsync(DatagramBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (Interlocked.Exchange(ref _receiving, 1) != 0) throw new InvalidOperationException("A receive is already in progress.");
        try
        {
            batch.Enter();
        }
        catch
        {
            Volatile.Write(ref _receiving, 0);
            throw;
        }

        batch.Clear();
        _batch = batch;
        // A partial batch drained the socket, so trying again immediately would most likely waste a system call.
        if (_turns < TurnsMax && !_isDrained && TryFill(out int count)) return new ValueTask<int>(EndSynchronously(count));
        _source.Reset();
        short version = _source.Version;
        WaitUntilReadable();
        return new ValueTask<int>(this, version);
    }

    public IDisposable Watch(SocketPoller poller, Action onArrival) => poller.Add(Socket, onArrival);

    public int Receive(DatagramBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        batch.Enter();
        try
        {
            batch.Clear();
            _batch = batch;
            TryFill(out int count);
            return count;
        }
        finally
        {
            batch.Exit();
        }
    }

    /// <summary>Resumes the receive after yielding to the thread pool.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        _turns = 0;
        if (TryFill(out int count)) EndAsynchronously(count);
        else WaitUntilReadable();
    }

    int IValueTaskSource<int>.GetResult(short token)
    {
        try
        {
            return _source.GetResult(token);
        }
        finally
        {
            Volatile.Write(ref _receiving, 0);
        }
    }

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    /// <returns>True if the receive is complete, either with datagrams or with 0 because the endpoint is closed.</returns>
    private bool TryFill(out int count)
    {
        DatagramBatch batch = _batch!;
        try
        {
            count = ReceiveNow(batch);
        }
        catch (SocketException e) when (Volatile.Read(ref _closed) == 0)
        {
            IgnoreError((int)e.SocketErrorCode);
            count = 0;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            count = 0;
            return true;
        }

        _isDrained = count < batch.Capacity;
        if (count == 0) return Volatile.Read(ref _closed) != 0;
        batch.EndReceive(count, Stopwatch.GetTimestamp());
        _received += count;
        _receivedBatches++;
        _turns++;
        return true;
    }

    private int EndSynchronously(int count)
    {
        _batch!.Exit();
        Volatile.Write(ref _receiving, 0);
        return count;
    }

    private void EndAsynchronously(int count)
    {
        _batch!.Exit();
        _source.SetResult(count);
    }

    /// <summary>Waits with a zero-byte peek, which completes when a datagram arrives, consumes nothing and needs no buffer.</summary>
    private void WaitUntilReadable()
    {
        do
        {
            if (_turns >= TurnsMax)
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                return;
            }

            ConfiguredValueTaskAwaitable<int>.ConfiguredValueTaskAwaiter readable;
            try
            {
#pragma warning disable CA2012 // The awaiter is used once, by TryEndWait; there is no async method that could await it without allocating.
                readable = Socket.ReceiveAsync(Memory<byte>.Empty, SocketFlags.Peek).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
            }
            catch (ObjectDisposedException)
            {
                EndAsynchronously(0);
                return;
            }

            if (!readable.IsCompleted)
            {
                _waits++;
                _turns = 0;
                _readable = readable;
                readable.UnsafeOnCompleted(_resume);
                return;
            }

            _readable = readable;
        }
        while (!TryEndWait());
    }

    private void Resume()
    {
        if (!TryEndWait()) WaitUntilReadable();
    }

    /// <returns>True if the receive is complete.</returns>
    private bool TryEndWait()
    {
        try
        {
            _readable.GetResult();
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.MessageSize)
        {
            // Windows reports that the waiting datagram does not fit the empty buffer.
        }
        catch (SocketException e) when (Volatile.Read(ref _closed) == 0)
        {
            // A one-shot error, such as "port unreachable". The datagrams queued behind it must still be read.
            IgnoreError((int)e.SocketErrorCode);
            // Errors count toward the limit, so that a flood of errors cannot monopolize the thread.
            _turns++;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            EndAsynchronously(0);
            return true;
        }

        if (!TryFill(out int count)) return false;
        EndAsynchronously(count);
        return true;
    }
}
