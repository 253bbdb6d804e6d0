using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>The local keys of a replication rule. Translates the source's entries and changes into local transactions.</summary>
internal sealed class KvDestination(KvReplicationRule rule, StateStore store, CommandProposer commands, KvStoreQuota quota)
{
    /// <summary>The limits of one local transaction. With the default limits, every transaction of the source fits.</summary>
    internal const int OperationsMax = 1024;
    private const int BytesMax = 512 * 1024;

    private readonly int _sourceLength = Encoding.UTF8.GetByteCount(rule.Prefix);
    private readonly byte[] _prefix = Encoding.UTF8.GetBytes(rule.DestinationPrefix);

    /// <summary>The excluded prefixes, as local keys.</summary>
    private readonly byte[][] _excludes =
        [.. rule.Excludes.Select(exclude => Encoding.UTF8.GetBytes(rule.DestinationPrefix + exclude[rule.Prefix.Length..]))];

    /// <summary>The indexes of the transactions written since the last check for local writes.</summary>
    private readonly HashSet<ulong> _ownCommits = [];

    private ulong _checkedIndex = store.Current.LastIndex;

    /// <summary>Returns the operations that repeat a commit of the source.</summary>
    public List<TxnOp> Translate(KvCommit commit)
    {
        var ops = new List<TxnOp>(commit.Changes.Count);
        foreach (KvEvent change in commit.Changes)
        {
            byte[] key = MapKey(change.Key);
            if (!IsExcluded(key)) ops.Add(change.Entry is { } entry ? Set(key, entry) : Delete(key));
        }

        return ops;
    }

    /// <summary>Returns the operations that make the local keys match one page of a listing.</summary>
    /// <param name="startKey">The source key at which the page starts; empty for the first page.</param>
    public KvDifference Compare(KvChangeSet page, byte[] startKey)
    {
        List<TxnOp> writes = [], deletes = [];
        int listed = 0;
        ClusterState state = store.Current;
        // The listing's pages cover all local writes so far.
        if (startKey.Length == 0) _checkedIndex = state.LastIndex;
        KvRange local = state.KvWalkFrom(_prefix, startKey.Length == 0 ? _prefix : MapKey(startKey));
        bool hasLocal = local.MoveNext();
        foreach (KvRow entry in page.Entries)
        {
            byte[] key = MapKey(entry.Key);
            // Release 0.6.0 ignores the request for a page, and sends all keys.
            if (IsExcluded(key) || entry.Key.SequenceCompareTo(startKey) < 0) continue;
            listed++;
            for (; hasLocal && local.Current.Key.SequenceCompareTo(key) < 0; hasLocal = local.MoveNext()) AddDelete(local.Current);
            bool exists = hasLocal && local.Current.Key.SequenceEqual(key);
            if (!exists || !IsCopy(local.Current, entry)) writes.Add(Set(key, entry));
            if (exists) hasLocal = local.MoveNext();
        }

        byte[]? end = page.NextKey is [_, ..] next ? MapKey(next) : null;
        for (; hasLocal && (end is null || local.Current.Key.SequenceCompareTo(end) < 0); hasLocal = local.MoveNext())
            AddDelete(local.Current);
        while (hasLocal && IsExcluded(local.Current.Key)) hasLocal = local.MoveNext();
        return new KvDifference(writes, deletes, listed, HasLaterKeys: hasLocal);

        void AddDelete(KvRow extra)
        {
            if (!IsExcluded(extra.Key)) deletes.Add(Delete(extra.GetKeyArray()));
        }
    }

    /// <summary>Applies groups of operations in order. Each group is atomic unless it exceeds the limits of a transaction.</summary>
    /// <returns>The error, or null.</returns>
    public async ValueTask<string?> WriteAsync(IEnumerable<List<TxnOp>> groups, CancellationToken leading)
    {
        foreach (List<TxnOp> ops in Pack(groups))
        {
            leading.ThrowIfCancellationRequested();
            var request = new TxnRequest { Ops = ops };
            using KvStoreQuota.Reservation space = quota.Reserve(request);
            if (space.Error is { } full) return full;
            ProposalResult result = await commands.ProposeAsync(request);
            if (ProposalError.Describe(result) is { } error) return error;
            _ownCommits.Add(result.Index);
        }

        return null;
    }

    /// <summary>Looks in the local change log for a write that replication did not make, since the last check or comparison.</summary>
    /// <param name="key">A replicated key that was written locally; null if there is none.</param>
    /// <returns>False if the log no longer has all the changes.</returns>
    public bool TryFindLocalWrite(out byte[]? key)
    {
        ClusterState state = store.Current;
        var changes = new List<KvLogEntry>();
        bool isComplete = state.TryReadKvChanges(_checkedIndex, new KvSelector(_prefix, isPrefix: true), long.MaxValue, changes, out _);
        key = isComplete ? changes.Find(change => !_ownCommits.Contains(change.Index) && !IsExcluded(change.Key)).Key : null;
        _checkedIndex = state.LastIndex;
        _ownCommits.Clear();
        return isComplete;
    }

    private static IEnumerable<List<TxnOp>> Pack(IEnumerable<List<TxnOp>> groups)
    {
        List<TxnOp> batch = [];
        long bytes = 0;
        foreach (List<TxnOp> group in groups)
        {
            for (int i = 0; i < group.Count; i++)
            {
                // A group joins the current transaction only if all of it fits.
                (int count, long size) = i == 0 ? (group.Count, group.Sum(GetSize)) : (1, GetSize(group[i]));
                if (batch.Count > 0 && (batch.Count + count > OperationsMax || bytes + size > BytesMax))
                {
                    yield return batch;
                    batch = [];
                    bytes = 0;
                }

                batch.Add(group[i]);
                bytes += GetSize(group[i]);
            }
        }

        if (batch.Count > 0) yield return batch;
    }

    private static long GetSize(TxnOp op) => op.Kv!.DirEnt.Key.Length + (op.Kv.DirEnt.Value?.Length ?? 0);

    private static bool IsCopy(KvRow local, KvRow source) =>
        local.Flags == source.Flags && local.Expiry is null && local.Value.SequenceEqual(source.Value);

    /// <summary>
    /// Leaves out the lock, whose session exists only in the source, and the TTL, which would delete the copy while the source is
    /// unreachable.
    /// </summary>
    private static TxnOp Set(byte[] key, KvRow source) =>
        new() { Kv = new TxnKvOp(KvsOp.Set, new DirEntry { Key = key, Value = source.ToEntry().Value, Flags = source.Flags }) };

    private static TxnOp Delete(byte[] key) => new() { Kv = new TxnKvOp(KvsOp.Delete, new DirEntry { Key = key }) };

    private byte[] MapKey(ReadOnlySpan<byte> sourceKey) => [.. _prefix, .. sourceKey[_sourceLength..]];

    private bool IsExcluded(ReadOnlySpan<byte> key)
    {
        foreach (byte[] exclude in _excludes)
            if (key.StartsWith(exclude)) return true;
        return false;
    }
}
