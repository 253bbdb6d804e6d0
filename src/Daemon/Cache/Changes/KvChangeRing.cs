using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Cache.Changes;

/// <summary>The recent replies of one upstream subscription, from which local consumers are served. Not thread safe.</summary>
/// <param name="start">The reply after which the subscription begins. Only its position is retained.</param>
internal sealed class KvChangeRing(RpcResult<KvChangeSet> start)
{
    /// <summary>Older replies are dropped beyond this size. The latest reply is always retained.</summary>
    internal const int MaxBytes = 256 * 1024;

    private readonly Queue<(int Commits, long Bytes)> _replies = new();
    private readonly List<KvCommit> _commits = [];
    private long _bytes;
    private QueryMeta _meta = start.Meta;

    /// <summary>The ring has every commit with a higher index.</summary>
    private ulong _floor = start.Value.Index;

    /// <summary>The highest index that a server has returned. A higher one may be invalid, which only a server can tell.</summary>
    private ulong _confirmed = start.Value.Index;

    /// <summary>The index of the last reply in which ACLs hid something.</summary>
    private ulong _hiddenAt;

    /// <summary>The resync at <see cref="_floor"/>, for the consumers that are before it.</summary>
    private KvChangeSet? _resync;

    /// <summary>The set that was built last, for the next consumer at the same position.</summary>
    private KvChangeSet? _shared;

    /// <summary>The index from which the subscription resumes.</summary>
    public ulong Head { get; private set; } = start.Value.Index;

    public string View { get; private set; } = start.Value.View;

    public void Add(in RpcResult<KvChangeSet> reply)
    {
        KvChangeSet set = reply.Value;
        (Head, View, _meta, _shared) = (set.Index, set.View, reply.Meta, null);
        if (reply.Meta.FilteredByAcls) _hiddenAt = Head;
        if (set.Commits.Count == 0)
        {
            // A resync invalidates the commits, and an idle subscription does not need them.
            while (_replies.Count > 0) DropOldest();
            _commits.TrimExcess();
            _resync = set.Resync ? set : null;
            if (set.Resync) _floor = _confirmed = Head;
        }
        else
        {
            long bytes = set.Commits.Sum(static commit => commit.Changes.Sum(static one => (long)KvLogEntry.SizeOf(one.Key, one.Entry)));
            _commits.AddRange(set.Commits);
            _replies.Enqueue((set.Commits.Count, bytes));
            _bytes += bytes;
            while (_bytes > MaxBytes && _replies.Count > 1) DropOldest();
        }

        Confirm(Head);
    }

    /// <summary>Records an index that a server has returned for the same keys.</summary>
    public void Confirm(ulong index) => _confirmed = Math.Max(_confirmed, index);

    /// <summary>Returns what follows a position, which may be an empty set, or null if only a server can tell.</summary>
    public RpcResult<KvChangeSet>? Read(ulong after, string view)
    {
        if (after < _floor && _resync is not null) return Result(_resync, after);
        if (after < _floor || after > _confirmed || (view.Length > 0 && view != View)) return null;
        int first = _commits.Count;
        while (first > 0 && _commits[first - 1].Index > after) first--;
        int count = _commits.Count - first;
        if (count == 0 && after > Head) return Result(new KvChangeSet { Index = after, View = View }, after);
        if (_shared?.Commits.Count != count)
        {
            var set = new KvChangeSet { Index = Head, View = View, Commits = _commits.GetRange(first, count) };
            // Consumers that are up to date must not displace the set of those that are still waking up.
            if (count == 0) return Result(set, after);
            _shared = set;
        }

        return Result(_shared!, after);
    }

    private RpcResult<KvChangeSet> Result(KvChangeSet set, ulong after) =>
        RpcResult<KvChangeSet>.Ok(set, _meta with { Index = set.Index, FilteredByAcls = _hiddenAt > after, Origin = ResultOrigin.Local });

    private void DropOldest()
    {
        (int count, long bytes) = _replies.Dequeue();
        (_floor, _resync) = (_commits[count - 1].Index, null);
        _commits.RemoveRange(0, count);
        _bytes -= bytes;
    }
}
