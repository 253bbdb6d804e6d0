namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>Detects the changes of a list that reports none. All waiters share one timer, which runs only for them. Thread safe.</summary>
internal sealed class SharedPoll<T>(Func<T[]> read, TimeProvider time)
{
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private TaskCompletionSource _change = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private T[] _known = [];
    private ITimer? _timer;
    private int _waiters;

    public T[] Read() => read();

    /// <summary>Returns when the list may differ from the one that the caller has read, or on cancellation.</summary>
    public async Task WaitAsync(T[] seen, CancellationToken cancellation)
    {
        Task change = Observe(seen);
        lock (_gate)
        {
            _waiters++;
            _timer ??= time.CreateTimer(_ => _ = Observe(read()), null, Interval, Interval);
        }

        await change.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (--_waiters > 0) return;
            _timer.Dispose();
            _timer = null;
        }
    }

    /// <summary>Wakes the waiters that have seen another list, and returns the task for the next change.</summary>
    private Task Observe(T[] list)
    {
        lock (_gate)
        {
            if (list.SequenceEqual(_known)) return _change.Task;
            _change.SetResult();
            (_known, _change) = (list, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            return _change.Task;
        }
    }
}
