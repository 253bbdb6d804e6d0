using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>The progress of one listing of the source's keys. Not thread safe.</summary>
/// <param name="view">The view of all its pages.</param>
internal sealed class KvCopy(string view)
{
    /// <summary>By local key. They wait for the last page, because only a complete listing shows whether they are safe.</summary>
    private readonly Dictionary<byte[], TxnOp> _deletes = new(BytesComparer.Instance);

    public string View => view;

    /// <summary>The source key at which the next page starts; empty before the first page.</summary>
    public byte[] NextKey { get; private set; } = [];

    /// <summary>The deletes of the local keys that the pages lack.</summary>
    public IReadOnlyCollection<TxnOp> Deletes => _deletes.Values;

    /// <summary>The number of listed keys that are not excluded.</summary>
    public int Listed { get; private set; }

    /// <summary>The highest modify index of the listed keys.</summary>
    public ulong LatestIndex { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Set if a page did not fit in the store. The later pages are then only compared, to find the keys to delete.</summary>
    public string? StoreFullError { get; set; }

    /// <summary>Records the next page, and how the local keys differ from it.</summary>
    public void Add(KvChangeSet page, KvDifference difference)
    {
        NextKey = page.NextKey ?? [];
        foreach (TxnOp delete in difference.Deletes) _deletes[delete.Kv!.DirEnt.Key] = delete;
        Listed += difference.Listed;
        LatestIndex = page.Entries.Aggregate(LatestIndex, static (index, entry) => Math.Max(index, entry.ModifyIndex));
        Bytes += KvLogEntry.GetSize(page.Entries);
    }

    /// <summary>Cancels the deletes of the keys that the source has changed since their page.</summary>
    public void Supersede(IEnumerable<TxnOp> changes)
    {
        foreach (TxnOp change in changes) _deletes.Remove(change.Kv!.DirEnt.Key);
    }
}

/// <summary>How the local keys differ from one page of the source's keys.</summary>
/// <param name="Listed">The number of the page's keys that are not excluded.</param>
/// <param name="HasLaterKeys">Whether there are local keys that only later pages cover.</param>
internal sealed record KvDifference(List<TxnOp> Writes, List<TxnOp> Deletes, int Listed, bool HasLaterKeys);
