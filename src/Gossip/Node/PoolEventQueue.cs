using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip.Node;

/// <summary>
/// A pool's unread events. Readers derive state from member events, so a member's latest event is never dropped: beyond the backlog, each
/// member's events are merged into one. The queue therefore grows only with the pool. Thread safe.
/// </summary>
/// <remarks>
/// User events and queries have no delivery guarantee, and the oldest are dropped beyond a backlog of their own. They are read first, so
/// that they do not wait behind a large pool's joins.
/// </remarks>
internal sealed class PoolEventQueue(int backlogMax, ILogger logger) : ChannelReader<PoolEvent>
{
    private readonly Lock _gate = new();
    private readonly Queue<PoolEvent> _messages = new();
    private readonly Queue<MemberEvent> _backlog = new();

    /// <summary>The member events that are newer than the whole backlog, by name, and the order of those names.</summary>
    private readonly Dictionary<string, MemberEvent> _merged = new(StringComparer.Ordinal);
    private readonly Queue<string> _mergedOrder = new();
    private readonly Channel<bool> _added = Channel.CreateBounded<bool>(1);
    private long _dropped;

    private bool IsEmpty
    {
        get
        {
            lock (_gate) return _messages.Count + _backlog.Count + _merged.Count == 0;
        }
    }

    public void Add(PoolEvent next)
    {
        lock (_gate)
        {
            if (next is MemberEvent change) AddChange(change);
            else AddMessage(next);
        }

        _added.Writer.TryWrite(true);
    }

    /// <summary>Ends the queue. The remaining events can still be read.</summary>
    public void Complete() => _added.Writer.TryComplete();

    public override bool TryRead([MaybeNullWhen(false)] out PoolEvent item)
    {
        lock (_gate) item = _messages.TryDequeue(out PoolEvent? message) ? message : TakeChange();
        return item is not null;
    }

    public override async ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default)
    {
        while (IsEmpty && await _added.Reader.WaitToReadAsync(cancellationToken)) _added.Reader.TryRead(out _);
        return !IsEmpty;
    }

    private void AddChange(MemberEvent change)
    {
        if (_merged.Count == 0 && _backlog.Count < backlogMax)
        {
            _backlog.Enqueue(change);
            return;
        }

        string name = change.Member.Name;
        if (!_merged.TryGetValue(name, out MemberEvent? unread)) _mergedOrder.Enqueue(name);
        bool isStillNew = unread is { Kind: MemberEventKind.Join } && change.Kind == MemberEventKind.Update;
        _merged[name] = isStillNew ? change with { Kind = MemberEventKind.Join } : change;
    }

    private void AddMessage(PoolEvent message)
    {
        _messages.Enqueue(message);
        if (_messages.Count <= backlogMax) return;
        _messages.Dequeue();
        if (BitOperations.IsPow2(++_dropped)) Log.EventsDropped(logger, _dropped);
    }

    private MemberEvent? TakeChange()
    {
        if (_backlog.TryDequeue(out MemberEvent? change) || !_mergedOrder.TryDequeue(out string? name)) return change;
        _merged.Remove(name, out change);
        if (_merged.Count > 0) return change;
        // A join can queue a whole pool, and that memory is not needed again.
        _merged.TrimExcess();
        _mergedOrder.TrimExcess();
        return change;
    }
}
