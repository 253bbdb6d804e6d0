using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Declares the tables of peerings. A snapshot record is a msgpack string that holds the row in protobuf.</summary>
internal static class PeeringTables
{
    /// <summary>By ID.</summary>
    public static readonly SavedTable<ClusterPeering> Peerings = new(
        CommandType.PeeringWrite, ("peering", "peerings"), Wrap<ClusterPeering>(ClusterPeeringProtobuf.Write),
        Unwrap(ClusterPeeringProtobuf.Read), Store, static (_, row) => row.Name);

    /// <summary>The same rows by name.</summary>
    public static readonly DerivedTable<ClusterPeering> ByName = new();

    /// <summary>By peer name.</summary>
    public static readonly SavedTable<PeeringTrustBundle> TrustBundles = new(
        CommandType.TrustBundleWrite, ("trust bundle", "trust bundles"), Wrap<PeeringTrustBundle>(PeeringTrustBundleProtobuf.Write),
        Unwrap(PeeringTrustBundleProtobuf.Read), Store, static (_, row) => row.PeerName);

    /// <summary>By peering ID.</summary>
    public static readonly SavedTable<PeeringSecrets> Secrets = new(
        CommandType.PeeringSecrets, ("peering secret", "peering secrets"), Wrap<PeeringSecrets>(PeeringSecretsProtobuf.Write),
        Unwrap(PeeringSecretsProtobuf.Read), Store, static (_, row) => row.PeeringId, isSecret: true);

    public static ClusterPeering? FindById(StateEdit edit, string id) => edit.Get(Peerings, RowKey.FromName(id));

    public static ClusterPeering? FindByName(StateEdit edit, string name) => edit.Get(ByName, RowKey.FromName(name));

    public static void Store(StateEdit edit, ClusterPeering peering)
    {
        peering = peering with { StreamStatus = null };
        edit.Set(Peerings, RowKey.FromName(peering.Id), peering);
        edit.Set(ByName, RowKey.FromName(peering.Name), peering);
        edit.RaiseIndex(IndexNames.Peerings, peering.ModifyIndex);
    }

    public static void Store(StateEdit edit, PeeringTrustBundle bundle)
    {
        edit.Set(TrustBundles, RowKey.FromName(bundle.PeerName), bundle);
        edit.RaiseIndex(IndexNames.TrustBundles, bundle.ModifyIndex);
    }

    public static void Store(StateEdit edit, PeeringSecrets secrets) => edit.Set(Secrets, RowKey.FromName(secrets.PeeringId), secrets);

    /// <summary>Encodes a protobuf message, and reports to the output that it needs the state level of peerings.</summary>
    public static ReadOnlySpan<byte> Encode<T>(MsgPackWriter output, T value, ProtobufParts.PartWriter<T> write)
    {
        LevelBuffer.Require(output, ClusterPeering.Feature);
        var message = new ProtobufWriter();
        write(message, value);
        return message.Written;
    }

    private static MsgPackCollections.ItemWriter<T> Wrap<T>(ProtobufParts.PartWriter<T> write) =>
        (writer, row) => writer.WriteBytes(Encode(writer, row, write));

    private static MsgPackCollections.ItemReader<T> Unwrap<T>(ProtobufParts.PartReader<T> read) => (ref reader) =>
    {
        var message = new ProtobufReader(reader.ReadBytesInPlace(out _));
        T row = read(ref message);
        if (message.Failed) reader.Fail();
        return row;
    };
}
