namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// The monotonic clock of one machine. It runs at its own rate, starts at an arbitrary value, and never goes backward while the machine is
/// up.
/// </summary>
internal sealed class SimClock(VirtualTime time)
{
    private TimeSpan _since;
    private TimeSpan _read;

    /// <summary>Clock seconds per second of simulation time.</summary>
    public double Rate { get; private set; } = 1;

    public TimeSpan Now => _read + ((time.Now - _since) * Rate);

    public void SetRate(double rate)
    {
        (_read, _since) = (Now, time.Now);
        Rate = rate;
    }

    public void Restart(TimeSpan reading) => (_read, _since) = (reading, time.Now);

    /// <summary>Returns the simulation time until the clock reaches the given reading.</summary>
    public TimeSpan Until(TimeSpan reading)
    {
        TimeSpan wait = (reading - Now) / Rate;
        // Add slack so that rounding cannot make a timer repeatedly fire one tick early.
        return wait > TimeSpan.Zero ? wait + TimeSpan.FromTicks(2) : TimeSpan.Zero;
    }
}
