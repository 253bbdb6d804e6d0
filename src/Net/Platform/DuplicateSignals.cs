using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform;

/// <summary>
/// Recognizes the second copy of a signal that stops the process. In a container, <c>kill $(pidof consul-fast)</c> reaches both this
/// process and process 1, which forwards its copy. Taken for a second request, that copy would abort the cleanup. Thread safe.
/// </summary>
internal sealed class DuplicateSignals(TimeProvider time)
{
    /// <summary>Allows for a container that its CPU quota stops between the copies.</summary>
    internal static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private (PosixSignal Signal, long Timestamp)? _first;

    /// <summary>Records a signal, and returns whether it is the copy of the previous one. A third signal is a new request.</summary>
    public bool IsDuplicate(PosixSignal signal)
    {
        // Repeating these is harmless, and the second reload may have newer files to read.
        if (signal == PosixSignal.SIGHUP || signal == ProcessSignals.UserOne) return false;
        lock (_gate)
        {
            bool isDuplicate = _first is { } first && first.Signal == signal && time.GetElapsedTime(first.Timestamp) < Window;
            _first = isDuplicate ? null : (signal, time.GetTimestamp());
            return isDuplicate;
        }
    }
}
