namespace Consul.Fast.Net.Timers;

public static class TimeProviderExtensions
{
    /// <summary>Returns the monotonic time in milliseconds. On the system clock, this is coarser but cheaper than a timestamp.</summary>
    public static long GetTickCount(this TimeProvider time) =>
        time == TimeProvider.System ? Environment.TickCount64 : time.GetTimestamp() / (time.TimestampFrequency / 1000);
}
