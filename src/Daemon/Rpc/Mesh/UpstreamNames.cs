using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

[ConsulStruct]
public sealed record NamedUpstreamConfig(PeeredServiceName Upstream, FreeMap? Config);

/// <summary>A list of upstreams whose presence matters: a newer agent without upstreams sends nil, and still expects its format.</summary>
public sealed class UpstreamNames(IReadOnlyList<PeeredServiceName> items)
{
    /// <summary>The request lacks the field.</summary>
    public static readonly UpstreamNames None = new([]);

    public IReadOnlyList<PeeredServiceName> Items => items;
}

public static class UpstreamNamesCodec
{
    public static void Write(MsgPackWriter writer, UpstreamNames names) =>
        MsgPackCollections.WriteList(writer, names.Items, PeeredServiceNameCodec.Write);

    public static UpstreamNames Read(ref MsgPackReader reader) =>
        new(MsgPackCollections.ReadList<PeeredServiceName>(ref reader, PeeredServiceNameCodec.Read) ?? []);
}

/// <summary>The settings of a proxy's upstreams, in one of the two formats that Consul has used for the same key.</summary>
/// <param name="Map">For agents before Consul 1.7.</param>
/// <param name="List">For agents of Consul 1.15 and later.</param>
public sealed record NamedUpstreamConfigs(SortedMap<FreeMap?>? Map, IReadOnlyList<NamedUpstreamConfig>? List);

public static class NamedUpstreamConfigsCodec
{
    public static void Write(MsgPackWriter writer, NamedUpstreamConfigs? configs)
    {
        if (configs?.List is { } list) MsgPackCollections.WriteList(writer, list, NamedUpstreamConfigCodec.Write);
        else MsgPackCollections.WriteMap(writer, configs?.Map, FreeMapCodec.Write);
    }

    public static NamedUpstreamConfigs Read(ref MsgPackReader reader) => reader.Peek() == MsgPackKind.Array
        ? new(Map: null, MsgPackCollections.ReadList<NamedUpstreamConfig>(ref reader, NamedUpstreamConfigCodec.Read))
        : new(MsgPackCollections.ReadMap<FreeMap?>(ref reader, ReadConfig), List: null);

    private static FreeMap? ReadConfig(ref MsgPackReader reader) => reader.TryReadNil() ? null : FreeMapCodec.Read(ref reader);
}
