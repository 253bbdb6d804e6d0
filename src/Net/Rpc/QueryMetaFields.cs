using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Encodes the query metadata, whose fields are interleaved with a read reply's own fields. Servers always send an empty consistency level
/// and the default backend, because the caller knows both.
/// </summary>
public static class QueryMetaFields
{
    public const int Count = 6;

    /// <summary>Returns the number of fields written beyond <see cref="Count"/>: those added by later Consul versions, if set.</summary>
    public static int Extra(in QueryMeta meta) => meta.FilteredByAcls ? 1 : 0;

    /// <summary>Returns the number of metadata fields that sort before a key.</summary>
    public static int CountBefore(ReadOnlySpan<byte> key)
    {
        int count = 0;
        while (count < Count && key.SequenceCompareTo(GetKey(count)) > 0) count++;
        return count;
    }

    /// <summary>Writes the metadata fields in the index range [from, to).</summary>
    public static void Write(MsgPackWriter writer, in QueryMeta meta, int from, int to)
    {
        for (int field = from; field < to; field++)
        {
            writer.WriteKey(GetKey(field));
            switch (field)
            {
                case 0:
                    writer.WriteInt64(0);
                    break;
                case 1:
                    writer.WriteString("");
                    break;
                case 2:
                    writer.WriteUInt64(meta.Index);
                    break;
                case 3:
                    writer.WriteBool(meta.KnownLeader);
                    break;
                case 4:
                    writer.WriteInt64(meta.LastContactNs);
                    break;
                default:
                    writer.WriteBool(meta.NotModified);
                    if (!meta.FilteredByAcls) break;
                    writer.WriteKey("ResultsFilteredByACLs"u8);
                    writer.WriteBool(true);
                    break;
            }
        }
    }

    /// <summary>Returns the key of a field. The keys are in sorted order.</summary>
    private static ReadOnlySpan<byte> GetKey(int field) => field switch
    {
        0 => "Backend"u8,
        1 => "ConsistencyLevel"u8,
        2 => "Index"u8,
        3 => "KnownLeader"u8,
        4 => "LastContact"u8,
        _ => "NotModified"u8,
    };
}

/// <summary>Collects the query metadata fields while a reply is decoded.</summary>
public struct QueryMetaReader
{
    private ulong _index;
    private bool _knownLeader;
    private long _lastContactNs;
    private bool _notModified;
    private bool _filtered;

    public readonly QueryMeta Meta => new(_index, _lastContactNs, _knownLeader, _notModified) { FilteredByAcls = _filtered };

    /// <summary>Reads the value of a metadata field.</summary>
    /// <returns>False, without reading anything, if the key is not a metadata field.</returns>
    public bool TryRead(ref MsgPackReader reader, scoped ReadOnlySpan<byte> key)
    {
        if (key.SequenceEqual("Index"u8)) _index = reader.ReadUInt64();
        else if (key.SequenceEqual("KnownLeader"u8)) _knownLeader = reader.ReadBool();
        else if (key.SequenceEqual("LastContact"u8)) _lastContactNs = reader.ReadInt64();
        else if (key.SequenceEqual("NotModified"u8)) _notModified = reader.ReadBool();
        else if (key.SequenceEqual("ResultsFilteredByACLs"u8)) _filtered = reader.ReadBool();
        else return false;
        return true;
    }
}
