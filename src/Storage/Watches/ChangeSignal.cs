using Consul.Fast.Net.Timers;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// Parks callers until a condition outside the state store may have changed. A caller reads <see cref="Version"/>, checks its condition,
/// and then waits, so it misses no change. Callers park and resume like blocking queries: without a timer of their own, and in batches.
/// Thread safe.
/// </summary>
public sealed class ChangeSignal(TimerWheel timers)
{
    private static readonly WatchSet s_topic = CreateTopic();

    private readonly WatchHub _hub = new(timers);
    private readonly Lock _gate = new();
    private CancellationTokenSource? _nextChange;
    private ulong _version;

    /// <summary>The number of changes so far.</summary>
    public ulong Version => Volatile.Read(ref _version);

    /// <summary>The number of parked callers.</summary>
    public int Waiting => _hub.Sleeping;

    /// <summary>Returns a token that is canceled at the first change after a version, for callers that wait for something else.</summary>
    public CancellationToken GetToken(ulong seenVersion)
    {
        lock (_gate) return _version > seenVersion ? new CancellationToken(canceled: true) : (_nextChange ??= new()).Token;
    }

    /// <summary>Wakes all callers on the thread pool.</summary>
    public void Raise()
    {
        lock (_gate)
        {
            _hub.Abandon(Interlocked.Increment(ref _version));
            _ = _nextChange?.CancelAsync();
            _nextChange = null;
        }
    }

    /// <summary>Waits for a change after a version, the timeout or the cancellation. The result must be awaited exactly once.</summary>
    public ValueTask<WakeReason> WaitAsync(ulong seenVersion, TimeSpan timeout, CancellationToken cancellation) =>
        _hub.WaitAsync(s_topic, seenVersion, timeout, cancellation);

    private static WatchSet CreateTopic()
    {
        var topic = new WatchSet();
        topic.AddTable(WatchTable.Generic);
        return topic;
    }
}
