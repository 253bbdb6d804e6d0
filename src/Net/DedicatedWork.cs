namespace Consul.Fast.Net;

/// <summary>
/// Counts the work that is handed to dedicated threads, as the runtime does for the thread pool. A virtual clock uses both to advance only
/// while the whole process is idle. Thread safe.
/// </summary>
public static class DedicatedWork
{
    private static long s_started;
    private static long s_finished;

    /// <summary>Returns the amount of work that has ever been started, or null while some of it is unfinished.</summary>
    public static long? ReadIfIdle()
    {
        long finished = Volatile.Read(ref s_finished);
        return Volatile.Read(ref s_started) == finished ? finished : null;
    }

    /// <summary>Called by the thread that hands over the work, before it does so.</summary>
    public static void Start() => Interlocked.Increment(ref s_started);

    /// <summary>Called by the dedicated thread after it has run the work, and has queued any continuation.</summary>
    public static void Finish() => Interlocked.Increment(ref s_finished);

    /// <summary>Blocks a dedicated thread until an operation ends. The thread counts as idle meanwhile.</summary>
    public static T Wait<T>(ValueTask<T> operation)
    {
        if (operation.IsCompleted) return operation.Result;
        Task<T> resumed = ResumeAfterAsync(operation);
        Finish();
        return resumed.GetAwaiter().GetResult();
    }

    private static async Task<T> ResumeAfterAsync<T>(ValueTask<T> operation)
    {
        try
        {
            return await operation.ConfigureAwait(false);
        }
        finally
        {
            Start();
        }
    }
}
