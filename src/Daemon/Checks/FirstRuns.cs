namespace Consul.Fast.Daemon.Checks;

/// <summary>Schedules the first run of each check soon, and at a bounded rate. Thread safe.</summary>
internal sealed class FirstRuns(TimeProvider time)
{
    /// <summary>Leaves an application that registers itself some time to start listening.</summary>
    internal static readonly TimeSpan DelayMin = TimeSpan.FromSeconds(1);

    internal static readonly TimeSpan Spacing = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private TimeSpan _nextSlot;

    /// <summary>Returns the delay of a check's first run: the next free slot, or a random part of its interval if that is less.</summary>
    public TimeSpan Plan(TimeSpan interval)
    {
        TimeSpan random = interval * Random.Shared.NextDouble();
        lock (_gate)
        {
            TimeSpan now = time.GetElapsedTime(_start), slot = now + DelayMin > _nextSlot ? now + DelayMin : _nextSlot;
            if (random <= slot - now) return random;
            _nextSlot = slot + Spacing;
            return slot - now;
        }
    }
}
