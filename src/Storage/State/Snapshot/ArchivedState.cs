using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>
/// A state stream as an archive holds it: without the records that every restore discards. Consul would panic at the results of agents'
/// write IDs. It would also retain the state level, and pass it on to a server that joins its cluster later.
/// </summary>
/// <param name="state">The original stream. Disposed with this stream.</param>
public sealed class ArchivedState(Stream state) : RewrittenState(state)
{
    /// <summary>Returns whether a record matters only to the running cluster. A malformed record stays, so that it is reported.</summary>
    internal static bool Omits(CommandType type, ReadOnlySpan<byte> record)
    {
        var reader = new MsgPackReader(record);
        bool isOmitted = type switch
        {
            CommandType.WriteResult => WriteResultCodec.Read(ref reader).Fingerprint == 0,
            CommandType.SystemMetadata => SystemMetadataEntryCodec.Read(ref reader).Key.ToLowerInvariant()
                is SystemMetadataEntry.StateLevel or SystemMetadataEntry.RestoreGrace,
            _ => false,
        };
        return isOmitted && !reader.Failed;
    }

    protected override ReadOnlySpan<byte> Rewrite(CommandType type, ReadOnlySpan<byte> record) => Omits(type, record) ? default : record;

    protected override void Dispose(bool disposing)
    {
        if (disposing) Original.Dispose();
        base.Dispose(disposing);
    }
}
