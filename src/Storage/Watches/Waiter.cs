using System.Threading.Tasks.Sources;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// One sleeping query: its completion, its deadline and its places in the topic lists, reused for query after query.
/// All fields but the completion source are guarded by the hub's lock.
/// </summary>
internal sealed class Waiter(WatchHub hub) : TimerEntry, IValueTaskSource<WakeReason>, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<WakeReason> _completion;

    public WatchHub Hub => hub;

    public List<TopicWait> Waits { get; } = [];

    /// <summary>How many of <see cref="Waits"/> are in use; the others are kept for the next wait.</summary>
    public int WaitCount { get; set; }

    public bool Sleeping { get; set; }

    public WakeReason Reason { get; set; }

    /// <summary>Time stamp of the deadline: distinguishes a late timer of an earlier wait from this wait's own.</summary>
    public long Deadline { get; set; }

    public CancellationTokenRegistration Cancellation { get; set; }

    public ValueTask<WakeReason> Task => new(this, _completion.Version);

    /// <summary>The query goes on, on this thread.</summary>
    public void Execute() => _completion.SetResult(Reason);

    public WakeReason GetResult(short token)
    {
        WakeReason reason = _completion.GetResult(token);
        _completion.Reset();
        hub.Release(this);
        return reason;
    }

    public ValueTaskSourceStatus GetStatus(short token) => _completion.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    protected override void OnTimer() => hub.OnDeadline(this);

    public TopicWait NextWait()
    {
        if (WaitCount == Waits.Count) Waits.Add(new TopicWait(this));
        return Waits[WaitCount++];
    }
}

/// <summary>A waiter's place in the list of one topic.</summary>
internal sealed class TopicWait(Waiter waiter)
{
    public Waiter Waiter { get; } = waiter;

    public TopicList? List { get; set; }

    public TopicWait? Previous { get; set; }

    public TopicWait? Next { get; set; }

    public void Unsubscribe()
    {
        TopicList list = List!;
        list.Remove(this);
        if (list.First is null) list.Owner.Drop(list);
    }
}

/// <summary>The waiters of one topic, in a list that any of them leaves in constant time.</summary>
internal sealed class TopicList(TopicIndex owner, in WatchTopic topic)
{
    public TopicIndex Owner { get; } = owner;

    public WatchTopic Topic { get; } = topic;

    public TopicWait? First { get; private set; }

    public void Add(TopicWait wait)
    {
        wait.List = this;
        wait.Previous = null;
        wait.Next = First;
        if (First is not null) First.Previous = wait;
        First = wait;
    }

    public void Remove(TopicWait wait)
    {
        if (wait.Previous is null) First = wait.Next;
        else wait.Previous.Next = wait.Next;
        if (wait.Next is not null) wait.Next.Previous = wait.Previous;
        wait.List = null;
        wait.Previous = null;
        wait.Next = null;
    }
}
