using System.Runtime.CompilerServices;

namespace Consul.Fast.Net;

/// <summary>
/// Runs work in order of arrival on dedicated threads, so that work which waits for the disk or needs much CPU time occupies no thread pool
/// thread. Threads start on demand and exit when idle, so a queue needs no disposal. Thread safe.
/// </summary>
/// <param name="name">The name of the threads.</param>
/// <param name="maxThreads">With the default of one thread, each item finishes before the next starts.</param>
public sealed class WorkQueue(string name, int maxThreads = 1)
{
    [ThreadStatic]
    private static WorkQueue? _current;

    private readonly Queue<Action> _waiting = new();
    private int _threads;
    private int _idleThreads;

    /// <summary>Whether the calling thread belongs to this queue.</summary>
    internal bool IsCurrent => _current == this;

    internal TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Queues work without a result. As on the thread pool, an unhandled exception ends the process.</summary>
    public void Post(Action work)
    {
        lock (_waiting)
        {
            if (_waiting.Count >= _idleThreads && _threads < maxThreads)
            {
                new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
                _threads++;
            }

            DedicatedWork.Start();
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
        _current = this;
        while (TryRunNext())
        {
        }
    }

    /// <summary>Runs the next item. A separate method, so that an idle thread holds no reference to the last item.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryRunNext()
    {
        Action? work;
        lock (_waiting)
        {
            while (!_waiting.TryDequeue(out work))
            {
                _idleThreads++;
                bool wasSignaled = Monitor.Wait(_waiting, IdleTimeout);
                _idleThreads--;
                if (wasSignaled || _waiting.Count > 0) continue;
                _threads--;
                return false;
            }
        }

        work();
        DedicatedWork.Finish();
        return true;
    }
}
