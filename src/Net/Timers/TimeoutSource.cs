namespace Consul.Fast.Net.Timers;

/// <summary>
/// A token source that is canceled after a timeout on a given clock, or earlier by another token. The runtime's linked sources always use
/// the system clock. <see cref="CancellationTokenSource.CancelAfter(TimeSpan)"/> restarts the timeout on the same clock.
/// </summary>
public sealed class TimeoutSource : CancellationTokenSource
{
    private readonly CancellationTokenRegistration _link;

    public TimeoutSource(TimeSpan timeout, TimeProvider time, CancellationToken linked)
        : base(timeout, time) => _link = linked.UnsafeRegister(static state => ((TimeoutSource)state!).Cancel(), this);

    protected override void Dispose(bool disposing)
    {
        if (disposing) _link.Dispose();
        base.Dispose(disposing);
    }
}
