using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>
/// Decodes requests whose nodes, services or checks may name a cluster peer. The stored records have no such field, so a request whose
/// bytes suggest a peer is decoded a second time, into a probe that has only the peer names.
/// </summary>
internal static class PeerProbes
{
    public static RegisterRequest ReadRegistration(ref MsgPackReader reader)
    {
        bool namesPeer = Probe(reader, RegistrationPeersCodec.Read) is { NamesPeer: true };
        RegisterRequest request = RegisterRequestCodec.Read(ref reader);
        return namesPeer ? request with { NamesPeer = true } : request;
    }

    public static TxnRequest ReadTxn(ref MsgPackReader reader)
    {
        bool namesPeer = Probe(reader, TxnPeersCodec.Read) is { NamesPeer: true };
        TxnRequest request = TxnRequestCodec.Read(ref reader);
        return namesPeer ? request with { NamesPeer = true } : request;
    }

    public static TxnReadRequest ReadReadOnlyTxn(ref MsgPackReader reader)
    {
        bool namesPeer = Probe(reader, TxnPeersCodec.Read) is { NamesPeer: true };
        TxnReadRequest request = TxnReadRequestCodec.Read(ref reader);
        request.NamesPeer = namesPeer;
        return request;
    }

    /// <returns>Null if every <c>PeerName</c> in the bytes is followed by an empty string, as in all local requests.</returns>
    private static T? Probe<T>(MsgPackReader reader, MsgPackCollections.ItemReader<T> read)
        where T : class
    {
        const byte EmptyString = 0xa0;
        ReadOnlySpan<byte> key = "PeerName"u8;
        ReadOnlySpan<byte> rest = reader.Remaining;
        for (int at = rest.IndexOf(key); at >= 0; at = rest.IndexOf(key))
        {
            rest = rest[(at + key.Length)..];
            if (rest is not [EmptyString, ..]) return read(ref reader);
        }

        return null;
    }
}

/// <summary>The peer of a node, service or check; empty for a local one.</summary>
[ConsulStruct]
internal sealed record RecordPeer(string PeerName);

[ConsulStruct]
internal sealed record RegistrationPeers(string PeerName, RecordPeer? Service, RecordPeer? Check, IReadOnlyList<RecordPeer?>? Checks)
{
    public bool NamesPeer =>
        PeerName.Length > 0 || (Checks ?? []).Append(Service).Append(Check).Any(static record => record is { PeerName.Length: > 0 });
}

[ConsulStruct]
internal sealed record TxnPeers(IReadOnlyList<TxnOpPeers?>? Ops)
{
    public bool NamesPeer =>
        (Ops ?? []).Any(static op => (op?.Node?.Node ?? op?.Service?.Service ?? op?.Check?.Check) is { PeerName.Length: > 0 });
}

[ConsulStruct]
internal sealed record TxnOpPeers(NodeOpPeer? Node, ServiceOpPeer? Service, CheckOpPeer? Check);

[ConsulStruct]
internal sealed record NodeOpPeer(RecordPeer? Node);

[ConsulStruct]
internal sealed record ServiceOpPeer(RecordPeer? Service);

[ConsulStruct]
internal sealed record CheckOpPeer(RecordPeer? Check);
