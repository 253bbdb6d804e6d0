using System.Runtime.InteropServices;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Cache.Changes;

/// <summary>The result of <c>KVS.List</c> at one position of the servers' change log. Immutable.</summary>
internal sealed record KvListingRows
{
    /// <summary>Its position requests the full contents.</summary>
    public static readonly KvListingRows None = new();

    /// <summary>In key order. The list keeps its identity until an entry changes.</summary>
    public List<KvRow> Entries { get; private init; } = [];

    /// <summary>The approximate memory of the entries.</summary>
    public long Bytes { get; private init; }

    /// <summary>The <see cref="KvListDigest"/> of the entries.</summary>
    public ulong Digest { get; private init; }

    /// <summary>The index of the result, which clients pass in their next blocking query.</summary>
    public ulong ListIndex { get; private init; }

    public ulong Position { get; private init; }

    public string View { get; private init; } = "";

    /// <summary>Returns the rows that follow from the reply to a request with this position.</summary>
    public KvListingRows Apply(KvListChanges reply)
    {
        KvListingRows changed = reply.Resync ? Create(reply.Entries) : reply.Changes.Count > 0 ? Merge(reply.Changes) : this;
        return changed with { ListIndex = reply.ListIndex, Position = reply.Index, View = reply.View };
    }

    private static KvListingRows Create(IReadOnlyList<KvRow> entries) =>
        new() { Entries = [.. entries], Bytes = KvLogEntry.GetSize(entries), Digest = KvListDigest.Compute(entries) };

    private KvListingRows Merge(IReadOnlyList<KvEvent> changes)
    {
        List<KvRow> merged = new(Entries.Count + changes.Count), added = [], removed = [];
        ReadOnlySpan<KvRow> rest = CollectionsMarshal.AsSpan(Entries);
        foreach (KvEvent change in changes)
        {
            int found = rest.BinarySearch(new KeySearch(change.Key));
            merged.AddRange(rest[..(found < 0 ? ~found : found)]);
            if (found >= 0) removed.Add(rest[found]);
            rest = rest[(found < 0 ? ~found : found + 1)..];
            if (change.Entry is not { } entry) continue;
            merged.Add(entry);
            added.Add(entry);
        }

        merged.AddRange(rest);
        return new()
        {
            Entries = merged,
            Bytes = Bytes + KvLogEntry.GetSize(added) - KvLogEntry.GetSize(removed),
            Digest = unchecked(Digest + KvListDigest.Compute(added) - KvListDigest.Compute(removed)),
        };
    }

    private readonly struct KeySearch(byte[] key) : IComparable<KvRow>
    {
        public int CompareTo(KvRow other) => key.AsSpan().SequenceCompareTo(other.Key);
    }
}
