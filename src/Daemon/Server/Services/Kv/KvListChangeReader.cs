using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Reads how the result of <c>KVS.List</c> has changed. As in that RPC, a change to an unreadable key advances the index and ends a wait,
/// and <see cref="ChangeReader{TSet}.HasHidden"/> describes the current keys.
/// </summary>
internal sealed class KvListChangeReader(KvListChangesRequest request, ResolvedToken caller)
    : ChangeReader<KvListChanges>(request, caller, caller.Authorizer.ReadsKeysBelow(request.Prefix.Span))
{
    private static readonly Comparer<byte[]> s_keyOrder =
        Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));

    private readonly KvSelector _prefix = new(request.Prefix, isPrefix: true);
    private readonly ulong _digest = request.Digest;

    /// <summary>Null if every key under the prefix is readable.</summary>
    private readonly Authorizer? _filter = caller.Authorizer.ReadsKeysBelow(request.Prefix.Span) ? null : caller.Authorizer;

    protected override bool TryReadChanges(ClusterState state, out KvListChanges? changes)
    {
        changes = null;
        var found = new List<KvLogEntry>();
        if (!state.TryReadKvChanges(Position, _prefix, long.MaxValue, found, out ulong through)) return false;
        Position = through;
        if (found.Count == 0) return true;
        // After a deletion, the index depends on where its tombstone is, which only a walk of the prefix shows.
        ulong listIndex = found[^1].Entry?.ModifyIndex ?? state.KvPrefixIndex(_prefix.Key);
        changes = CreateReply(state, listIndex) with { Changes = Coalesce(found) };
        return true;
    }

    /// <summary>
    /// Omits the entries if the caller holds them. Otherwise a failover would resend every quiet prefix whose position has left the log.
    /// </summary>
    protected override KvListChanges ReadContents(ClusterState state, ulong index)
    {
        QueryResult<IReadOnlyList<KvRow>> all = state.KvList(_prefix.Key, watches: null);
        IReadOnlyList<KvRow> readable =
            _filter is null ? all.Value : KvRow.Detach([.. all.Value.Where(entry => _filter.MayReadKey(entry.Key))]);
        bool isHeld = readable.All(entry => entry.ModifyIndex <= Position) && KvListDigest.Compute(readable) == _digest;
        KvListChanges reply = CreateReply(state, all.Index) with { Index = index };
        return isHeld ? reply with { Revalidated = true } : reply with { Resync = true, Entries = readable };
    }

    protected override KvListChanges CreateEmpty(ClusterState state, string view, bool isBehind) => isBehind
        ? new KvListChanges { Index = Position, View = view, Behind = true }
        : CreateReply(state, state.KvPrefixIndex(_prefix.Key));

    protected override void Watch(WatchSet watches) => watches.AddPrefix(WatchTable.Kv, _prefix.Key);

    private KvListChanges CreateReply(ClusterState state, ulong listIndex)
    {
        HasHidden = HasUnreadableKey(state);
        // Until the log is settled, the state may come from a restore to which no position belongs.
        return new() { Index = Position, View = View, ListIndex = Math.Max(listIndex, 1), Behind = !state.AreChangeLogsSettled };
    }

    private bool HasUnreadableKey(ClusterState state)
    {
        if (_filter is null) return false;
        foreach (KvRow entry in state.KvWalk(_prefix.Key, watches: null))
            if (!_filter.MayReadKey(entry.Key)) return true;
        return false;
    }

    /// <summary>Returns the last change to each readable key, in key order.</summary>
    private List<KvEvent> Coalesce(List<KvLogEntry> found)
    {
        // The sort is stable, so the changes to a key stay in commit order.
        KvLogEntry[] sorted = [.. found.OrderBy(static change => change.Key, s_keyOrder)];
        var changes = new List<KvEvent>();
        for (int i = 0; i < sorted.Length; i++)
        {
            (_, byte[] key, DirEntry? entry) = sorted[i];
            bool isLast = i + 1 == sorted.Length || !key.AsSpan().SequenceEqual(sorted[i + 1].Key);
            if (isLast && _filter?.MayReadKey(key) != false) changes.Add(new KvEvent(key, entry));
        }

        return changes;
    }
}
