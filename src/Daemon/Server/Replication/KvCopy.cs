using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>
/// The progress of one listing of the source's keys. Each page shows the source at its own index, so the changes resume after the first
/// page's index, and skip what a later page has already delivered. Not thread safe.
/// </summary>
internal sealed class KvCopy(KvChangeSet firstPage)
{
    /// <summary>The first key and the index of each page, in key order. The first page starts at the empty key.</summary>
    private readonly List<(byte[] Start, ulong Index)> _pages = [];

    private List<TxnOp> _deletes = [];

    /// <summary>The first page's index.</summary>
    public ulong Index { get; } = firstPage.Index;

    public string View { get; } = firstPage.View;

    /// <summary>The source key at which the next page starts; null once the listing is complete.</summary>
    public byte[]? NextKey { get; private set; } = [];

    /// <summary>Whether the pages so far lack a local key.</summary>
    public bool HasDeletes => _deletes.Count > 0;

    /// <summary>The number of listed keys that are not excluded.</summary>
    public int Listed { get; private set; }

    /// <summary>The highest modify index of the listed keys.</summary>
    public ulong LatestIndex { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Set if a page did not fit in the store. The later pages are then only compared, to find the keys to delete.</summary>
    public string? StoreFullError { get; set; }

    /// <summary>Returns false if the token's permissions have changed, or the source's index has gone backwards.</summary>
    public bool IsContinuedBy(KvChangeSet page) => page.View == View && page.Index >= _pages[^1].Index;

    /// <summary>Records the next page, and how the local keys differ from it.</summary>
    public void Add(KvChangeSet page, KvDifference difference)
    {
        _pages.Add((NextKey!, page.Index));
        NextKey = page.NextKey is [_, ..] next ? next : null;
        _deletes.AddRange(difference.Deletes);
        Listed += difference.Listed;
        LatestIndex = page.Entries.Aggregate(LatestIndex, static (index, entry) => Math.Max(index, entry.ModifyIndex));
        Bytes += KvLogEntry.GetSize(page.Entries);
    }

    /// <summary>Releases the deletes of the local keys that the pages lack. Only a complete listing shows whether they are safe.</summary>
    public List<TxnOp> TakeDeletes()
    {
        (List<TxnOp> deletes, _deletes) = (_deletes, []);
        return deletes;
    }

    /// <summary>Removes the changes that their key's page already includes. They would briefly bring back older values.</summary>
    public KvCommit SkipListedChanges(KvCommit commit) => commit.Index > _pages[^1].Index ? commit
        : commit with { Changes = [.. commit.Changes.Where(change => commit.Index > FindPageIndex(change.Key))] };

    private ulong FindPageIndex(byte[] key) => _pages.FindLast(page => page.Start.AsSpan().SequenceCompareTo(key) <= 0).Index;
}

/// <summary>How the local keys differ from one page of the source's keys.</summary>
/// <param name="Listed">The number of the page's keys that are not excluded.</param>
/// <param name="HasLaterKeys">Whether there are local keys that only later pages cover.</param>
internal sealed record KvDifference(List<TxnOp> Writes, List<TxnOp> Deletes, int Listed, bool HasLaterKeys);
