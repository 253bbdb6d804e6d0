using System.Runtime.CompilerServices;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// Parks blocking queries and wakes exactly those affected by a change. Thread safe. A parked waiter is one small object, with no thread,
/// timer or buffer of its own.
/// </summary>
public sealed class WatchHub(TimerWheel timers)
{
    private static readonly int TableCount = Enum.GetValues<WatchTable>().Length;

    private readonly Lock _gate = new();
    private readonly TopicIndex[] _tables = [.. Enumerable.Range(0, TableCount).Select(static _ => new TopicIndex())];
    private readonly List<TopicList> _matches = [];
    private readonly RecentChanges _recent = new();
    private int _sleeping;
    private ulong _publishedIndex;

    public TimerWheel Timers => timers;

    /// <summary>The number of parked queries.</summary>
    public int Sleeping => Volatile.Read(ref _sleeping);

    /// <summary>
    /// Waits until something in <paramref name="watches"/> changes after state version <paramref name="seenVersion"/>, which includes
    /// the changes that have already been published. The caller resumes on the thread pool, so its loop never holds up a batch of woken
    /// queries. The set may be reused as soon as the call returns. The result must be awaited exactly once.
    /// </summary>
    public ValueTask<WakeReason> WaitAsync(WatchSet watches, ulong seenVersion, TimeSpan timeout, CancellationToken cancellation) =>
        WaitAsync(watches, seenVersion, timeout, progress: null, cancellation);

    /// <summary>Waits like the other overload, and updates <paramref name="progress"/> when the wait ends.</summary>
    public ValueTask<WakeReason> WaitAsync(
        WatchSet watches, ulong seenVersion, TimeSpan timeout, WaitProgress? progress, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(watches);
        var waiter = new Waiter(this) { Progress = progress };
        progress?.UnchangedThrough = 0;
        lock (_gate)
        {
            if (_recent.MayAffect(watches, seenVersion)) return ReportMissedChangeAsync(cancellation);
            foreach (WatchSet.Topic topic in watches.Topics)
                _tables[(int)topic.Table].Subscribe(watches.GetKey(topic), topic.IsPrefix, waiter);
            _sleeping++;
        }

        timers.Schedule(waiter, timeout);
        waiter.Cancellation = cancellation.UnsafeRegister(static waiter => ((Waiter)waiter!).End(WakeReason.Cancelled), waiter);
        return waiter.Task;
    }

    /// <summary>
    /// Wakes the waiters affected by a batch. Called by the apply loop once the state of <paramref name="version"/> is visible to readers.
    /// </summary>
    /// <param name="index">The Raft index of the batch's last command, for <see cref="WaitProgress"/>.</param>
    public void Publish(ChangeSet changes, ulong version, ulong index = 0)
    {
        ArgumentNullException.ThrowIfNull(changes);
        List<Waiter>? woken = null;
        lock (_gate)
        {
            _recent.Add(changes, version);
            for (int i = 0; i < changes.Count && _sleeping > 0; i++)
            {
                Change change = changes.Changes[i];
                _tables[(int)change.Table].Match(change, _matches);
                woken = Wake(WakeReason.Changed, woken);
            }

            _publishedIndex = index;
        }

        Complete(woken);
    }

    /// <summary>Wakes all waiters after a snapshot restore has replaced the state with <paramref name="version"/>.</summary>
    public void Abandon(ulong version)
    {
        List<Waiter>? woken;
        lock (_gate)
        {
            _recent.Reset(version);
            _publishedIndex = 0;
            woken = WakeAll(WakeReason.Abandoned);
        }

        Complete(woken);
    }

    /// <summary>Times out all waiters; called when the server shuts down.</summary>
    public void TimeOutAll()
    {
        List<Waiter>? woken;
        lock (_gate) woken = WakeAll(WakeReason.TimedOut);
        Complete(woken);
    }

    /// <summary>Wakes one waiter, unless it has already been woken.</summary>
    internal void End(Waiter waiter, WakeReason reason)
    {
        lock (_gate)
        {
            if (waiter.Reason is not null) return;
            Detach(waiter, reason);
        }

        ThreadPool.UnsafeQueueUserWorkItem(waiter, preferLocal: false);
    }

    internal void CancelDeadline(Waiter waiter) => timers.Cancel(waiter);

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private static async ValueTask<WakeReason> ReportMissedChangeAsync(CancellationToken cancellation)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return cancellation.IsCancellationRequested ? WakeReason.Cancelled : WakeReason.Changed;
    }

    private List<Waiter>? WakeAll(WakeReason reason)
    {
        foreach (TopicIndex table in _tables) table.MatchAll(_matches);
        return Wake(reason, woken: null);
    }

    private List<Waiter>? Wake(WakeReason reason, List<Waiter>? woken)
    {
        foreach (TopicList list in _matches)
        {
            while (list.First is { } subscription)
            {
                Detach(subscription.Waiter, reason);
                (woken ??= []).Add(subscription.Waiter);
            }
        }

        _matches.Clear();
        return woken;
    }

    private void Detach(Waiter waiter, WakeReason reason)
    {
        waiter.Reason = reason;
        waiter.Progress?.UnchangedThrough = _publishedIndex;
        _sleeping--;
        for (TopicWait? wait = waiter.LastWait; wait is not null; wait = wait.Earlier) wait.Unsubscribe();
    }

    private static void Complete(List<Waiter>? woken)
    {
        if (woken is not null) new WakeRun(woken).Schedule();
    }
}

/// <summary>Why a parked query was woken.</summary>
public enum WakeReason
{
    /// <summary>Watched data may have changed: rerun the query and compare the index.</summary>
    Changed,

    /// <summary>The wait time has elapsed: respond with the current result.</summary>
    TimedOut,

    /// <summary>A snapshot restore replaced the whole state: respond with the current result.</summary>
    Abandoned,

    /// <summary>The caller canceled the request.</summary>
    Cancelled,
}
