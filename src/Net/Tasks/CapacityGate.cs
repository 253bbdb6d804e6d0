namespace Consul.Fast.Net.Tasks;

/// <summary>Limits in-flight work by count and by bytes. Work over the limit waits in FIFO order. Thread safe.</summary>
public sealed class CapacityGate(int maxCount, long maxBytes, TimeSpan timeout, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly Queue<Waiter> _waiters = new();
    private int _count;
    private long _bytes;

    /// <summary>True when nothing has entered or is waiting to enter.</summary>
    public bool IsEmpty
    {
        get
        {
            // Under load, a nonzero count is sufficient. Zero needs the lock, because the count briefly drops to zero in Leave before a
            // waiter is admitted.
            if (Volatile.Read(ref _count) > 0) return false;
            lock (_lock) return _count == 0;
        }
    }

    /// <summary>Enters if there is capacity. Does not allocate.</summary>
    public bool TryEnter(int bytes)
    {
        lock (_lock)
        {
            if (_waiters.Count > 0 || !HasCapacity(bytes)) return false;
            Take(bytes);
            return true;
        }
    }

    /// <summary>Waits for capacity. Returns false on timeout.</summary>
    public async ValueTask<bool> EnterAsync(int bytes, CancellationToken cancellation)
    {
        Waiter waiter = new(bytes);
        lock (_lock)
        {
            if (_waiters.Count == 0 && HasCapacity(bytes))
            {
                Take(bytes);
                return true;
            }

            _waiters.Enqueue(waiter);
        }

        try
        {
            await waiter.Task.WaitAsync(timeout, time, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (TimeoutException)
        {
            return !waiter.TryAbandon();
        }
        catch (OperationCanceledException)
        {
            if (!waiter.TryAbandon()) Leave(bytes);
            throw;
        }
    }

    public void Leave(int bytes)
    {
        lock (_lock)
        {
            _count--;
            _bytes -= bytes;
            while (_waiters.TryPeek(out Waiter? waiter) && (waiter.IsAbandoned || HasCapacity(waiter.Bytes)))
            {
                _waiters.Dequeue();
                if (waiter.TryAdmit()) Take(waiter.Bytes);
            }
        }
    }

    private bool HasCapacity(int bytes) => _count == 0 || (_count < maxCount && _bytes + bytes <= maxBytes);

    private void Take(int bytes)
    {
        _count++;
        _bytes += bytes;
    }

    private sealed class Waiter(int bytes)
    {
        private readonly TaskCompletionSource _admitted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _settled;

        public int Bytes => bytes;

        public Task Task => _admitted.Task;

        public bool IsAbandoned => Volatile.Read(ref _settled) != 0;

        public bool TryAdmit()
        {
            if (Interlocked.Exchange(ref _settled, 1) != 0) return false;
            _admitted.SetResult();
            return true;
        }

        /// <summary>Abandons the wait. Returns false if the waiter was already admitted.</summary>
        public bool TryAbandon() => Interlocked.Exchange(ref _settled, 1) == 0;
    }
}
