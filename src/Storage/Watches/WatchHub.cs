using Consul.Fast.Net.Timers;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// Where blocking queries sleep, and what wakes exactly those that a change concerns. Thread safe. A sleeping waiter is
/// one small object: no thread, no timer, no buffer.
/// </summary>
public sealed class WatchHub(TimerWheel timers)
{
    private static readonly int TableCount = Enum.GetValues<WatchTable>().Length;

    private readonly Lock _gate = new();
    private readonly TopicIndex[] _tables = [.. Enumerable.Range(0, TableCount).Select(static _ => new TopicIndex())];
    private readonly List<TopicList> _matches = [];
    private int _sleeping;
    private ulong _publishedVersion;

    /// <summary>Number of queries asleep.</summary>
    public int Sleeping => Volatile.Read(ref _sleeping);

    /// <summary>
    /// Sleeps until something in <paramref name="watches"/> changes after state version <paramref name="seenVersion"/>.
    /// A change between reading that state and this call wakes at once, so none is missed; the set may be reused as soon
    /// as the call returns. The result must be awaited exactly once.
    /// </summary>
    public ValueTask<WakeReason> WaitAsync(WatchSet watches, ulong seenVersion, TimeSpan timeout, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(watches);
        var waiter = new Waiter(this);
        lock (_gate)
        {
            if (_publishedVersion > seenVersion) return ValueTask.FromResult(WakeReason.Changed);
            foreach (WatchSet.Topic topic in watches.Topics)
                _tables[(int)topic.Table].Subscribe(watches.KeyOf(topic), topic.IsPrefix, waiter);
            _sleeping++;
        }

        timers.Schedule(waiter, timeout);
        waiter.Cancellation = cancellation.UnsafeRegister(static waiter => ((Waiter)waiter!).End(WakeReason.Cancelled), waiter);
        return waiter.Task;
    }

    /// <summary>
    /// Wakes the waiters that a batch concerns. Called after the state of <paramref name="version"/> is visible to
    /// readers, by the loop that applies the log.
    /// </summary>
    public void Publish(ChangeSet changes, ulong version)
    {
        ArgumentNullException.ThrowIfNull(changes);
        List<Waiter>? woken = null;
        lock (_gate)
        {
            _publishedVersion = version;
            if (_sleeping == 0) return;
            foreach (Change change in changes.Changes)
            {
                _tables[(int)change.Table].Match(change, _matches);
                woken = Wake(WakeReason.Changed, woken);
            }
        }

        Complete(woken);
    }

    /// <summary>Wakes all waiters: a restored snapshot replaced the state by that of <paramref name="version"/>.</summary>
    public void Abandon(ulong version)
    {
        List<Waiter>? woken;
        lock (_gate)
        {
            _publishedVersion = version;
            woken = WakeAll(WakeReason.Abandoned);
        }

        Complete(woken);
    }

    /// <summary>Ends every wait as if its time were over: the server stops.</summary>
    public void TimeOutAll()
    {
        List<Waiter>? woken;
        lock (_gate) woken = WakeAll(WakeReason.TimedOut);
        Complete(woken);
    }

    /// <summary>Wakes one waiter, unless it is awake.</summary>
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
        _sleeping--;
        for (TopicWait? wait = waiter.LastWait; wait is not null; wait = wait.Earlier) wait.Unsubscribe();
    }

    private static void Complete(List<Waiter>? woken)
    {
        if (woken is not null) new WakeRun(woken).Start();
    }
}

/// <summary>Why a sleeping query goes on.</summary>
public enum WakeReason
{
    /// <summary>Something it read may have changed: run again, compare the index.</summary>
    Changed,

    /// <summary>Its time is over: answer with what there is.</summary>
    TimedOut,

    /// <summary>A restored snapshot replaced the whole state: answer with what there is.</summary>
    Abandoned,

    /// <summary>The caller has gone.</summary>
    Cancelled,
}
