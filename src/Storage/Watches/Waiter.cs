using System.Threading.Tasks.Sources;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Storage.Watches;

/// <summary>
/// A parked blocking query: its completion, its deadline and its nodes in the topic lists, which are guarded by the hub's lock.
/// </summary>
internal sealed class Waiter(WatchHub hub) : TimerEntry, IValueTaskSource<WakeReason>, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<WakeReason> _completion;

    public TopicWait? LastWait { get; private set; }

    /// <summary>Why the query was woken; null while it is parked.</summary>
    public WakeReason? Reason { get; set; }

    public WaitProgress? Progress { get; init; }

    public CancellationTokenRegistration Cancellation { get; set; }

    public ValueTask<WakeReason> Task => new(this, _completion.Version);

    public void End(WakeReason reason) => hub.End(this, reason);

    /// <summary>Resumes the query on the current thread.</summary>
    public void Execute() => _completion.SetResult(Reason!.Value);

    public WakeReason GetResult(short token)
    {
        hub.CancelDeadline(this);
        Cancellation.Unregister();
        return _completion.GetResult(token);
    }

    public ValueTaskSourceStatus GetStatus(short token) => _completion.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    public TopicWait NextWait() => LastWait = new TopicWait(this, LastWait);

    protected override void OnTimer() => End(WakeReason.TimedOut);
}

/// <summary>A waiter's node in one topic's linked list.</summary>
internal sealed class TopicWait(Waiter waiter, TopicWait? earlier)
{
    public Waiter Waiter { get; } = waiter;

    /// <summary>The same waiter's node in the previously subscribed topic.</summary>
    public TopicWait? Earlier { get; } = earlier;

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

/// <summary>The waiters on one topic, oldest first, in a linked list with constant-time removal.</summary>
internal sealed class TopicList(TopicIndex owner, byte[] key, bool isPrefix)
{
    private TopicWait? _last;

    public TopicIndex Owner { get; } = owner;

    public byte[] Key { get; } = key;

    public bool IsPrefix { get; } = isPrefix;

    public TopicWait? First { get; private set; }

    public void Add(TopicWait wait)
    {
        wait.List = this;
        wait.Previous = _last;
        if (_last is null) First = wait;
        else _last.Next = wait;
        _last = wait;
    }

    public void Remove(TopicWait wait)
    {
        if (wait.Previous is null) First = wait.Next;
        else wait.Previous.Next = wait.Next;
        if (wait.Next is null) _last = wait.Previous;
        else wait.Next.Previous = wait.Previous;
        wait.List = null;
        wait.Previous = null;
        wait.Next = null;
    }
}
