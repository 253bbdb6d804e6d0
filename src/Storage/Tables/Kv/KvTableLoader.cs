using System.Buffers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>Fills an empty table from a snapshot, whose keys ascend, with one allocation per leaf. Not thread safe.</summary>
/// <param name="earlier">
/// The table that is being replaced. It stays in memory until the restore completes, and on a follower or with a backup most keys are
/// unchanged, so its leaves and entries are shared instead of duplicated.
/// </param>
internal sealed class KvTableLoader(KvTableEdit table, KvTable earlier)
{
    private readonly ArrayBufferWriter<byte> _leaf = new(KvLeaf.BytesMax);
    private readonly ArrayBufferWriter<byte> _greatestKey = new();

    /// <summary>The leaf of the earlier table that covers the keys in <see cref="_leaf"/>.</summary>
    private byte[]? _earlierLeaf;

    /// <summary>Adds an entry, which the table may lack until <see cref="Flush"/>. Keys in another order are only slower.</summary>
    public void Add(in DirEntryView entry)
    {
        bool ascends = entry.Key.SequenceCompareTo(_greatestKey.WrittenSpan) > 0;
        if (ascends)
        {
            _greatestKey.ResetWrittenCount();
            _greatestKey.Write(entry.Key);
        }
        else
        {
            Flush();
        }

        if (ascends && PackedRow.CanHold(entry)) Append(entry);
        else table.Set(earlier.Objects.Get(entry.Key) is { } known && entry.IsSame(known) ? known : entry.ToEntry());
    }

    public void Flush()
    {
        if (_leaf.WrittenCount == 0) return;
        table.AppendLeaf(_earlierLeaf is { } known && _leaf.WrittenSpan.SequenceEqual(known) ? known : _leaf.WrittenSpan.ToArray());
        _leaf.ResetWrittenCount();
    }

    private void Append(in DirEntryView entry)
    {
        // A leaf also ends where the earlier one does, so that an unchanged leaf is reproduced exactly.
        byte[]? earlierLeaf = ByteMap<byte[]>.FindFloor(earlier.Leaves.Root, entry.Key)?.Value;
        int length = PackedRow.Measure(entry);
        if (earlierLeaf != _earlierLeaf || _leaf.WrittenCount + length > KvLeaf.BytesMax) Flush();
        _earlierLeaf = earlierLeaf;
        PackedRow.Write(entry, _leaf.GetSpan(length));
        _leaf.Advance(length);
    }
}
