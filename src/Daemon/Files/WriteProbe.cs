using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Files;

/// <summary>Tests on request whether a directory accepts a new file, at most once a second and on its own thread. Thread safe.</summary>
internal sealed class WriteProbe(string directory, TimeProvider time)
{
    /// <summary>For this long after the start of a write, callers share it and wait for it.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_stallTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly WorkQueue _queue = new("write-probe");
    private Task? _write;
    private long _started;
    private volatile string? _error;

    /// <summary>Returns why the directory cannot be written, or null. While a write is slow, the previous result applies.</summary>
    public async Task<string?> FindErrorAsync()
    {
        Task write;
        TimeSpan age;
        lock (_gate)
        {
            if (_write is null || (_write.IsCompleted && time.GetElapsedTime(_started) >= s_period))
                (_write, _started) = (_queue.RunAsync(Write), time.GetTimestamp());
            (write, age) = (_write, time.GetElapsedTime(_started));
        }

        if (age < s_period) await write.WaitAsync(s_period - age, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return age > s_stallTime ? "the disk does not respond" : _error;
    }

    private void Write()
    {
        try
        {
            // A full disk may still accept an empty file, or one that fits into its metadata.
            AtomicFile.Prepare(Path.Combine(directory, "write-probe"), new byte[4096], durable: false).Dispose();
            _error = null;
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            _error = GoErrors.Reason(ex);
        }
    }
}
