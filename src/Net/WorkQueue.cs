namespace Consul.Fast.Net;

/// <summary>
/// Runs work in order of arrival on a dedicated thread, so that work which waits for the disk occupies no thread pool thread.
/// The thread starts on demand and exits when idle, so a queue needs no disposal. Thread safe.
/// </summary>
/// <param name="name">The thread name.</param>
public sealed class WorkQueue(string name)
{
    private readonly Queue<Action> _waiting = new();
    private bool _hasThread;

    internal TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Queues work without a result. As on the thread pool, an unhandled exception ends the process.</summary>
    public void Post(Action work)
    {
        lock (_waiting)
        {
            if (!_hasThread) new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
            _hasThread = true;
            _waiting.Enqueue(work);
            Monitor.Pulse(_waiting);
        }
    }

    /// <summary>Queues work and returns its result or exception. The caller resumes on the thread pool.</summary>
    public Task<T> RunAsync<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            try
            {
                done.SetResult(work());
            }
            catch (Exception ex)
            {
                done.SetException(ex);
            }
        });
        return done.Task;
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(Action work) => RunAsync(() =>
    {
        work();
        return true;
    });

    private void Run()
    {
        while (TryRunNext())
        {
        }
    }

    private bool TryRunNext()
    {
        Action? work;
        lock (_waiting)
        {
            if (_waiting.Count == 0) Monitor.Wait(_waiting, IdleTimeout);
            if (!_waiting.TryDequeue(out work))
            {
                _hasThread = false;
                return false;
            }
        }

        work();
        return true;
    }
}
