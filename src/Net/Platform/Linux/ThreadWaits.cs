namespace Consul.Fast.Net.Platform.Linux;

/// <summary>
/// Adds up how long a process's threads have waited for a core, and how long the busiest has run. The totals do not fall when a thread
/// exits. Thread safe.
/// </summary>
/// <param name="threads">The process's <c>task</c> directory.</param>
internal sealed class ThreadWaits(string threads)
{
    private readonly Lock _gate = new();
    private Dictionary<string, Times> _previous = [];
    private long _nanoseconds;
    private long _count;
    private long _busiestNanoseconds;

    public (TimeSpan Waited, long Count, TimeSpan Busiest) Read()
    {
        Span<byte> buffer = stackalloc byte[128];
        lock (_gate)
        {
            var current = new Dictionary<string, Times>(_previous.Count);
            (long nanoseconds, long count, long busiest) = (_nanoseconds, _count, 0);
            foreach (string folder in ListThreads())
            {
                // The columns are the time on a core, the time in the run queue, and the number of time slices.
                ReadOnlySpan<byte> text = KernelFile.Read(folder + "/schedstat", buffer);
                Times before = _previous.GetValueOrDefault(folder);
                Times now = text.IsEmpty ? before
                    : new(KernelFile.GetNumber(text, 0), KernelFile.GetNumber(text, 1), KernelFile.GetNumber(text, 2));
                current[folder] = now;
                // A new thread may have the ID of one that has exited.
                nanoseconds += Math.Max(0, now.Waited - before.Waited);
                count += Math.Max(0, now.Count - before.Count);
                busiest = Math.Max(busiest, now.Ran - before.Ran);
            }

            (_previous, _nanoseconds, _count) = (current, nanoseconds, count);
            _busiestNanoseconds += busiest;
            return (ToTimeSpan(nanoseconds), count, ToTimeSpan(_busiestNanoseconds));
        }
    }

    private static TimeSpan ToTimeSpan(long nanoseconds) => TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick);

    /// <summary>Repeats the last list if <c>/proc</c> is not mounted, or if the process has no file descriptor left.</summary>
    private string[] ListThreads()
    {
        try
        {
            return Directory.GetDirectories(threads);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return [.. _previous.Keys];
        }
    }

    /// <summary>One thread's nanoseconds on a core and in the run queue, and its time slices.</summary>
    private readonly record struct Times(long Ran, long Waited, long Count);
}
