using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Services with their tags: a map of names to lists.</summary>
internal static class ServiceTagsCodec
{
    public static void Write(MsgPackWriter writer, IReadOnlyList<ServiceTags> services)
    {
        if (Unset.Is(services))
        {
            writer.WriteNil();
            return;
        }

        writer.WriteMapHeader(services.Count);
        for (int i = 0; i < services.Count; i++)
        {
            writer.WriteString(services[i].Service);
            MsgPackCollections.WriteStrings(writer, services[i].Tags);
        }
    }

    /// <summary>Ordered by name, whatever the order on the wire.</summary>
    public static IReadOnlyList<ServiceTags> Read(ref MsgPackReader reader) =>
        MsgPackCollections.ReadMap(ref reader, MsgPackCollections.ReadStrings) is { } services
            ? [.. services.Select(static pair => new ServiceTags(pair.Key, pair.Value ?? []))]
            : Unset.List<ServiceTags>();
}
