using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Encodes services and their tags as a map from service name to tag list.</summary>
internal static class ServiceTagsCodec
{
    /// <summary>Treats the whole list as one row, because decoding may reorder it.</summary>
    public static readonly ConditionalRead<IReadOnlyList<ServiceTags>> Conditional =
        ConditionalRead.Rows<IReadOnlyList<ServiceTags>, IReadOnlyList<ServiceTags>>(
            static services => services.Count == 0 ? [] : [services],
            static (_, rows) => rows.Count == 0 ? [] : rows[0],
            EqualityComparer<IReadOnlyList<ServiceTags>>.Create(AreSame, ComputeHash));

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

    /// <summary>Compares by content, because ACL filtering creates a new list for each request.</summary>
    private static bool AreSame(IReadOnlyList<ServiceTags>? one, IReadOnlyList<ServiceTags>? other)
    {
        if (ReferenceEquals(one, other)) return true;
        if (one is null || other is null || one.Count != other.Count) return false;
        for (int i = 0; i < one.Count; i++)
        {
            if (!RowIdentity.HaveSameTags(one[i], other[i])) return false;
        }

        return true;
    }

    private static int ComputeHash(IReadOnlyList<ServiceTags> services)
    {
        var hash = default(HashCode);
        foreach (ServiceTags service in services)
        {
            hash.Add(service.Service);
            foreach (string tag in service.Tags) hash.Add(tag);
        }

        return hash.ToHashCode();
    }
}
