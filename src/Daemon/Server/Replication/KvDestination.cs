using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>The local keys of a replication rule. Translates the source's entries and changes into local transactions.</summary>
internal sealed class KvDestination(KvReplicationRule rule, StateStore store, CommandProposer commands)
{
    /// <summary>The limits of one local transaction. With the default limits, every transaction of the source fits.</summary>
    internal const int OperationsMax = 1024;
    private const int BytesMax = 512 * 1024;

    private readonly int _sourceLength = Encoding.UTF8.GetByteCount(rule.Prefix);
    private readonly byte[] _prefix = Encoding.UTF8.GetBytes(rule.DestinationPrefix);

    /// <summary>The excluded prefixes, as local keys.</summary>
    private readonly byte[][] _excludes =
        [.. rule.Excludes.Select(exclude => Encoding.UTF8.GetBytes(rule.DestinationPrefix + exclude[rule.Prefix.Length..]))];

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

    /// <summary>Returns the operations that make the local keys match a listing, and the number of its keys in scope.</summary>
    /// <param name="listing">The source's entries, in key order.</param>
    public (List<TxnOp> Writes, List<TxnOp> Deletes, int Listed) Compare(IReadOnlyList<DirEntry> listing)
    {
        List<TxnOp> writes = [], deletes = [];
        int listed = 0;
        KvRange local = store.Current.KvWalk(_prefix, watches: null);
        bool hasLocal = local.MoveNext();
        foreach (DirEntry entry in listing)
        {
            byte[] key = MapKey(entry.Key);
            if (IsExcluded(key)) continue;
            listed++;
            for (; hasLocal && local.Current.Key.AsSpan().SequenceCompareTo(key) < 0; hasLocal = local.MoveNext()) AddDelete(local.Current);
            bool exists = hasLocal && local.Current.Key.AsSpan().SequenceEqual(key);
            if (!exists || !IsCopy(local.Current, entry)) writes.Add(Set(key, entry));
            if (exists) hasLocal = local.MoveNext();
        }

        for (; hasLocal; hasLocal = local.MoveNext()) AddDelete(local.Current);
        return (writes, deletes, listed);

        void AddDelete(DirEntry extra)
        {
            if (!IsExcluded(extra.Key)) deletes.Add(Delete(extra.Key));
        }
    }

    /// <summary>Applies groups of operations in order. Each group is atomic unless it exceeds the limits of a transaction.</summary>
    /// <returns>The error, or null.</returns>
    public async ValueTask<string?> WriteAsync(IEnumerable<List<TxnOp>> groups, CancellationToken leading)
    {
        foreach (List<TxnOp> ops in Pack(groups))
        {
            leading.ThrowIfCancellationRequested();
            if (ProposalError.Of(await commands.ProposeAsync(new TxnRequest { Ops = ops })) is { } error) return error;
        }

        return null;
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
                (int count, long size) = i == 0 ? (group.Count, group.Sum(SizeOf)) : (1, SizeOf(group[i]));
                if (batch.Count > 0 && (batch.Count + count > OperationsMax || bytes + size > BytesMax))
                {
                    yield return batch;
                    batch = [];
                    bytes = 0;
                }

                batch.Add(group[i]);
                bytes += SizeOf(group[i]);
            }
        }

        if (batch.Count > 0) yield return batch;
    }

    private static long SizeOf(TxnOp op) => op.Kv!.DirEnt.Key.Length + (op.Kv.DirEnt.Value?.Length ?? 0);

    private static bool IsCopy(DirEntry local, DirEntry source) =>
        local.Flags == source.Flags && local.Expiry is null && local.Value.AsSpan().SequenceEqual(source.Value);

    /// <summary>
    /// Leaves out the lock, whose session exists only in the source, and the TTL, which would delete the copy while the source is
    /// unreachable.
    /// </summary>
    private static TxnOp Set(byte[] key, DirEntry source) =>
        new() { Kv = new TxnKvOp(KvsOp.Set, new DirEntry { Key = key, Value = source.Value, Flags = source.Flags }) };

    private static TxnOp Delete(byte[] key) => new() { Kv = new TxnKvOp(KvsOp.Delete, new DirEntry { Key = key }) };

    private byte[] MapKey(byte[] sourceKey) => [.. _prefix, .. sourceKey.AsSpan(_sourceLength)];

    private bool IsExcluded(byte[] key) => Array.Exists(_excludes, exclude => key.AsSpan().StartsWith(exclude));
}
