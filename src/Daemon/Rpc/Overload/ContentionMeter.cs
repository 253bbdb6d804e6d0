using Consul.Fast.Daemon.Rpc.Overload.Core;

namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>Measures, between two reviews, whether the clients without a backlog are delayed. Thread safe, and takes no lock.</summary>
/// <param name="backlogged">The clients whose own requests do not count. Never modified.</param>
/// <param name="fastestRead">See <see cref="FairQueue{TKey}.FastestRead"/>.</param>
/// <param name="fastestWrite">See <see cref="FairQueue{TKey}.FastestWrite"/>.</param>
internal sealed class ContentionMeter(HashSet<Requester> backlogged, TimeSpan? fastestRead, TimeSpan? fastestWrite)
{
    /// <summary>Requests per review that show that other clients use the agent. Background traffic stays below this.</summary>
    public const int RequestsMin = 20;

    /// <summary>A write that arrives during a commit takes two commits, so twice the fastest time is not yet a delay.</summary>
    private const int SlowFactor = 3;

    /// <summary>Requests are slow if at least this many are, and at least one in <see cref="SlowShareDivisor"/>.</summary>
    private const int SlowMin = 3, SlowShareDivisor = 10;

    private static readonly TimeSpan SlowMargin = TimeSpan.FromMilliseconds(10);

    /// <summary>Timers are this late on an idle machine.</summary>
    private static readonly TimeSpan TimerTolerance = TimeSpan.FromMilliseconds(5);

    /// <summary>The total lateness per review from which threads are late.</summary>
    private static readonly TimeSpan LatenessMin = TimeSpan.FromMilliseconds(50);

    private int _requests;
    private int _timed;
    private int _slow;
    private long _lateTicks;

    /// <summary>Whether <see cref="Count"/> can still change the result.</summary>
    public bool IsCounting => Volatile.Read(ref _requests) < RequestsMin;

    /// <summary>Counts a request of any kind.</summary>
    public void Count(Requester requester)
    {
        if (!backlogged.Contains(requester)) Interlocked.Increment(ref _requests);
    }

    /// <summary>Records the duration of a small request that does not block.</summary>
    public void RecordRequest(Requester requester, bool isWrite, TimeSpan duration)
    {
        // A write is compared only with writes, because a commit may take much longer than any read.
        if ((isWrite ? fastestWrite : fastestRead ?? fastestWrite) is not { } fastest || backlogged.Contains(requester)) return;
        Interlocked.Increment(ref _timed);
        if (duration > (fastest * SlowFactor) + SlowMargin) Interlocked.Increment(ref _slow);
    }

    /// <summary>Records how late a timer ran. A request that waits in a socket buffer for a thread is delayed in the same way.</summary>
    public void RecordTimer(TimeSpan lateness)
    {
        if (lateness > TimerTolerance) Interlocked.Add(ref _lateTicks, lateness.Ticks);
    }

    public Contention GetResult() => new(
        HasOtherClients: !IsCounting,
        AreRequestsSlow: Volatile.Read(ref _slow) >= Math.Max(SlowMin, Volatile.Read(ref _timed) / SlowShareDivisor),
        AreThreadsLate: Volatile.Read(ref _lateTicks) >= LatenessMin.Ticks);
}
