using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Encodes services and their tags as a map from service name to tag list.</summary>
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

    /// <summary>Decodes the services, sorted by name regardless of their order on the wire.</summary>
    public static IReadOnlyList<ServiceTags> Read(ref MsgPackReader reader) =>
        MsgPackCollections.ReadMap(ref reader, MsgPackCollections.ReadStrings) is { } services
            ? [.. services.Select(static pair => new ServiceTags(pair.Key, pair.Value ?? []))]
            : Unset.List<ServiceTags>();
}
