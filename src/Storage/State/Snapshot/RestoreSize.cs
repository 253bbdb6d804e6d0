using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Computes a lower bound of the memory for a restore, during which a server holds the old state and the new one.</summary>
public static class RestoreSize
{
    /// <summary>
    /// Returns the size of the current keys, plus that of the snapshot's keys which differ from them (see
    /// <see cref="Tables.KvTableLoader"/>). Other records are not counted, because their encoded size says little about their memory.
    /// </summary>
    /// <param name="state">A state stream, which is read to its end.</param>
    /// <exception cref="InvalidDataException">The stream is damaged; the message says where.</exception>
    public static long MeasureKeys(Stream state, ClusterState current)
    {
        long bytes = KvStoreSize.Measure(current);
        var records = new RecordStream(state);
        records.ReadObject();
        while (records.TryReadByte(out byte type))
        {
            var reader = new MsgPackReader(records.ReadObject());
            if ((CommandType)type != CommandType.Kvs) continue;
            DirEntryView entry = DirEntryCodec.ReadView(ref reader);
            if (current.KvGet(entry.Key, watches: null) is not { } known || !entry.IsSame(known)) bytes += PackedRow.Measure(entry);
        }

        return bytes;
    }
}
