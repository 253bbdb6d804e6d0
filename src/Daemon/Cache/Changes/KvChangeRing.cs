using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Cache.Changes;

/// <summary>The recent replies of one upstream subscription, from which local consumers are served. Not thread safe.</summary>
/// <param name="start">The reply after which the subscription begins. Only its position is retained.</param>
internal sealed class KvChangeRing(RpcResult<KvChangeSet> start)
{
    /// <summary>Older commits are dropped beyond this size. The latest reply is always retained.</summary>
    internal const int MaxBytes = 256 * 1024;

    private readonly ChangeBuffer<KvCommit> _commits = new(maxCount: int.MaxValue, MaxBytes, floor: start.Value.Index);
    private QueryMeta _meta = start.Meta;

    /// <summary>The highest index that a server has returned. A higher one may be invalid, which only a server can tell.</summary>
    private ulong _confirmed = start.Value.Index;

    /// <summary>The index of the last reply in which ACLs hid something.</summary>
    private ulong _hiddenAt;

    /// <summary>The resync at the buffer's floor, for the consumers that are before it.</summary>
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
            _commits.Reset(set.Resync ? Head : _commits.End);
            _resync = set.Resync ? set : null;
            if (set.Resync) _confirmed = Head;
        }
        else
        {
            _commits.Add([.. set.Commits.Select(static commit => (commit, commit.Index, MeasureSize(commit)))]);
            if (_resync?.Index != _commits.Floor) _resync = null;
        }

        Confirm(Head);
    }

    /// <summary>Records an index that a server has returned for the same keys.</summary>
    public void Confirm(ulong index) => _confirmed = Math.Max(_confirmed, index);

    /// <summary>Returns what follows a position, which may be an empty set, or null if only a server can tell.</summary>
    public RpcResult<KvChangeSet>? Read(ulong after, string view)
    {
        if (after < _commits.Floor && _resync is not null) return Result(_resync, after);
        if (after < _commits.Floor || after > _confirmed || (view.Length > 0 && view != View)) return null;
        // Consumers that are up to date must not displace the set of those that are still waking up.
        if (_commits.FindAfter(after) is not { } first)
            return Result(new KvChangeSet { Index = Math.Max(after, Head), View = View }, after);
        if (!ReferenceEquals(_shared?.Commits[0], first))
            _shared = new KvChangeSet { Index = Head, View = View, Commits = _commits.CopyAfter(after) };
        return Result(_shared!, after);
    }

    private static long MeasureSize(KvCommit commit) => commit.Changes.Sum(static one => (long)KvLogEntry.GetSize(one.Key, one.Entry));

    private RpcResult<KvChangeSet> Result(KvChangeSet set, ulong after) =>
        RpcResult<KvChangeSet>.Ok(set, _meta with { Index = set.Index, FilteredByAcls = _hiddenAt > after, Origin = ResultOrigin.Local });
}
