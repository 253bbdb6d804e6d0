namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Adds up how long a process's threads have waited for a core. The totals do not fall when a thread exits. Thread safe.</summary>
/// <param name="threads">The process's <c>task</c> directory.</param>
internal sealed class ThreadWaits(string threads)
{
    private readonly Lock _gate = new();
    private Dictionary<string, (long Nanoseconds, long Count)> _previous = [];
    private long _nanoseconds;
    private long _count;

    public (TimeSpan Waited, long Count) Read()
    {
        Span<byte> buffer = stackalloc byte[128];
        lock (_gate)
        {
            var current = new Dictionary<string, (long Nanoseconds, long Count)>(_previous.Count);
            (long nanoseconds, long count) = (_nanoseconds, _count);
            foreach (string folder in ListThreads())
            {
                // The columns are the time on a core, the time in the run queue, and the number of time slices.
                ReadOnlySpan<byte> text = KernelFile.Read(folder + "/schedstat", buffer);
                (long Nanoseconds, long Count) before = _previous.GetValueOrDefault(folder);
                (long Nanoseconds, long Count) now = text.IsEmpty ? before : (KernelFile.GetNumber(text, 1), KernelFile.GetNumber(text, 2));
                current[folder] = now;
                // A new thread may have the ID of one that has exited.
                nanoseconds += Math.Max(0, now.Nanoseconds - before.Nanoseconds);
                count += Math.Max(0, now.Count - before.Count);
            }

            (_previous, _nanoseconds, _count) = (current, nanoseconds, count);
            return (TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick), count);
        }
    }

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
}
