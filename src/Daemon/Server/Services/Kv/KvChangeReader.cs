using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>Reads the changes to a key or prefix.</summary>
/// <param name="caller">Must be allowed to read the key, unless the request is for a prefix.</param>
internal sealed class KvChangeReader(KvChangesRequest request, ResolvedToken caller)
    : ChangeReader<KvChangeSet>(request, caller, ReadsAll(request, caller))
{
    /// <summary>A reply ends with the commit that reaches this size.</summary>
    internal const int ReplyBytes = 1 << 20;

    private readonly KvSelector _selector = new(request.Key, request.Recurse);

    private readonly long _pageBytes =
        request.PageBytes > 0 ? Math.Min(request.PageBytes, MemoryBudget.Process.RaftCatchUpBytes) : long.MaxValue;

    private readonly byte[]? _startKey = request.StartKey;

    /// <summary>Null if every selected key is readable.</summary>
    private readonly Authorizer? _filter = ReadsAll(request, caller) ? null : caller.Authorizer;

    protected override bool TryReadChanges(ClusterState state, out KvChangeSet? changes)
    {
        changes = null;
        var found = new List<KvLogEntry>();
        do
        {
            found.Clear();
            if (!state.TryReadKvChanges(Position, _selector, ReplyBytes, found, out ulong through)) return false;
            Position = through;
            if (_filter is not null) found.RemoveAll(change => !IsReadable(change.Key));
        }
        while (found.Count == 0 && Position < state.LastIndex);

        if (RevealsSupersededValue(found, state)) return false;
        if (found.Count > 0) changes = new() { Index = Position, View = View, More = Position < state.LastIndex, Commits = Group(found) };
        return true;
    }

    protected override KvChangeSet ReadContents(ClusterState state, ulong index)
    {
        var entries = new List<KvRow>();
        byte[]? nextKey = null;
        if (_selector.IsPrefix)
        {
            nextKey = ReadPage(state, entries);
        }
        else if (state.KvGet(_selector.Key, watches: null) is { } single)
        {
            entries.Add(single);
        }

        return new() { Index = index, View = View, Resync = true, Entries = KvRow.Detach(entries), NextKey = nextKey };
    }

    protected override KvChangeSet CreateEmpty(ClusterState state, string view, bool isBehind) =>
        new() { Index = Position, View = view, Behind = isBehind };

    protected override void Watch(WatchSet watches)
    {
        if (_selector.IsPrefix) watches.AddPrefix(WatchTable.Kv, _selector.Key);
        else watches.AddKey(WatchTable.Kv, _selector.Key);
    }

    private static bool ReadsAll(KvChangesRequest request, ResolvedToken caller) =>
        !request.Recurse || caller.Authorizer.ReadsKeysBelow(request.Key.Span);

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

    /// <returns>The first readable key after the page, or null.</returns>
    private byte[]? ReadPage(ClusterState state, List<KvRow> entries)
    {
        ReadOnlySpan<byte> prefix = _selector.Key;
        long bytes = 0;
        foreach (KvRow entry in state.KvWalkFrom(prefix, _startKey.AsSpan().StartsWith(prefix) ? _startKey : prefix))
        {
            if (!IsReadable(entry.Key)) continue;
            if (bytes >= _pageBytes) return entry.GetKeyArray();
            entries.Add(entry);
            bytes += KvLogEntry.GetSize(entry);
        }

        return null;
    }

    private bool RevealsSupersededValue(List<KvLogEntry> changes, ClusterState state)
    {
        foreach ((ulong index, byte[] key, DirEntry? entry) in changes)
        {
            if (index > PermissionsIndex) break;
            if (entry is null) continue;
            // A transaction can write several values to one key at one index.
            if (state.KvGet(key, watches: null) is not { } current || current.ModifyIndex != index
                || !current.Value.SequenceEqual(entry.Value)) return true;
        }

        return false;
    }

    private bool IsReadable(ReadOnlySpan<byte> key)
    {
        if (_filter is null || _filter.MayReadKey(key)) return true;
        HasHidden = true;
        return false;
    }
}
