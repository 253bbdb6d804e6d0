using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.Inspection;

/// <summary>Reads the keys of a state stream without restoring them.</summary>
public static class SavedKeys
{
    /// <summary>Returns the <see cref="ClusterState.KvBytes"/> that a restore would have. Reads the stream from its start.</summary>
    /// <exception cref="InvalidDataException">The stream is damaged.</exception>
    public static long Measure(Stream state)
    {
        ArgumentNullException.ThrowIfNull(state);
        state.Position = 0;
        var records = new RecordStream(state);
        _ = records.ReadObject();
        long bytes = 0;
        while (records.TryReadByte(out byte type))
        {
            var reader = new MsgPackReader(records.ReadObject());
            if ((CommandType)type == CommandType.Kvs) bytes += KvTable.Measure(DirEntryCodec.Read(ref reader));
            if (reader.Failed) throw new InvalidDataException($"a record of type {type} cannot be decoded");
        }

        return bytes;
    }
}
