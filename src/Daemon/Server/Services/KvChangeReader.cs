using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>One request's position in the KV change log, and the part of the log that its token may read. Not thread safe.</summary>
internal sealed class KvChangeReader
{
    /// <summary>A reply ends with the commit that reaches this size.</summary>
    internal const int ReplyBytes = 1 << 20;

    private const int ViewBytes = 8;

    private readonly KvChangesRequest _request;
    private readonly KvSelector _selector;
    private readonly string _view;

    /// <summary>Null if every selected key is readable.</summary>
    private readonly Authorizer? _filter;

    /// <param name="caller">Must be allowed to read the key, unless the request is for a prefix.</param>
    public KvChangeReader(KvChangesRequest request, ResolvedToken caller)
    {
        _request = request;
        _selector = new KvSelector(request.Key, request.Recurse);
        _filter = request.Recurse && !caller.Authorizer.ReadsKeysBelow(request.Key.Span) ? caller.Authorizer : null;
        _view = _filter is null
            ? KvChangeSet.FullView
            : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(caller.PermissionsVersion)), 0, ViewBytes);
        Position = request.MinQueryIndex;
    }

    /// <summary>The index up to which the caller has every change that it may read.</summary>
    public ulong Position { get; private set; }

    /// <summary>Whether ACLs have hidden an entry or a change.</summary>
    public bool HasHidden { get; private set; }

    /// <summary>Returns the changes after the position, a resync if there would be a gap, or null if nothing has changed.</summary>
    public KvChangeSet? Read(ClusterState state)
    {
        if (_request.MinQueryIndex < state.LastRestoreIndex(watches: null) || !_request.Accepts(_view)) return Resync(state, Position);
        var found = new List<KvLogEntry>();
        do
        {
            found.Clear();
            if (!state.TryReadKvChanges(Position, _selector, ReplyBytes, found, out ulong through)) return Resync(state, Position);
            Position = through;
            if (_filter is not null) found.RemoveAll(change => !IsReadable(change.Key));
        }
        while (found.Count == 0 && Position < state.LastIndex);

        if (found.Count == 0) return null;
        return new() { Index = Position, View = _view, More = Position < state.LastIndex, Commits = Group(found) };
    }

    /// <summary>Returns the full contents.</summary>
    /// <param name="applied">An index that the server is known to have applied, below which the reply's index must not fall.</param>
    public KvChangeSet Resync(ClusterState state, ulong applied)
    {
        var entries = new List<DirEntry>();
        if (_selector.IsPrefix)
        {
            foreach (DirEntry entry in state.KvWalk(_selector.Key, watches: null))
                if (IsReadable(entry.Key)) entries.Add(entry);
        }
        else if (state.KvGet(_selector.Key, watches: null) is { } single)
        {
            entries.Add(single);
        }

        return new() { Index = Math.Max(Math.Max(state.LastIndex, applied), 1), View = _view, Resync = true, Entries = entries };
    }

    /// <summary>Returns the reply for a wait that ended without a change.</summary>
    /// <param name="isBehind">A server that is behind has not compared the views, so the caller keeps its own.</param>
    public KvChangeSet Unchanged(bool isBehind) => new() { Index = Position, View = isBehind ? _request.View : _view, Behind = isBehind };

    /// <summary>Returns the topics whose change ends a wait: the selected keys and the restore marker.</summary>
    public WatchSet CreateWatches(ClusterState state)
    {
        var watches = new WatchSet();
        if (_selector.IsPrefix) watches.AddPrefix(WatchTable.Kv, _selector.Key);
        else watches.AddKey(WatchTable.Kv, _selector.Key);
        state.LastRestoreIndex(watches);
        return watches;
    }

    /// <summary>Skips the commands that were applied during a wait, so that writes to other keys cannot cause a resync.</summary>
    public void Skip(WatchProgress progress) => Position = Math.Max(Position, progress.UnchangedThrough);

    private static List<KvCommit> Group(List<KvLogEntry> changes)
    {
        var commits = new List<KvCommit>();
        List<KvEvent> events = [];
        foreach (KvLogEntry change in changes)
        {
            if (commits.Count == 0 || commits[^1].Index != change.Index) commits.Add(new KvCommit(change.Index, events = []));
            events.Add(new KvEvent(change.Key, change.Entry));
        }

        return commits;
    }

    private bool IsReadable(byte[] key)
    {
        if (_filter is null || _filter.MayReadKey(key)) return true;
        HasHidden = true;
        return false;
    }
}
