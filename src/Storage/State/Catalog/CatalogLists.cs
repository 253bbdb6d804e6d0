using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Data derived from all service instances, built lazily and shared by states with the same instances.</summary>
internal sealed class CatalogLists(ByteMap<NodeService> byName)
{
    private IReadOnlyList<ServiceTags>? _services;
    private IReadOnlyDictionary<string, int>? _meshInstances;

    /// <summary>Every service name with the distinct tags of its instances, ordered by name.</summary>
    public IReadOnlyList<ServiceTags> Services => Volatile.Read(ref _services) ?? Build();

    public bool HasServices => Volatile.Read(ref _services) is not null;

    /// <summary>The number of instances of each mesh kind.</summary>
    public IReadOnlyDictionary<string, int> MeshInstances => Volatile.Read(ref _meshInstances) ?? CountMeshInstances();

    /// <summary>Groups instances by case-sensitive service name; tags are listed in first-seen order.</summary>
    public static IReadOnlyList<ServiceTags> Group(IEnumerable<NodeService> instances)
    {
        var names = new SortedDictionary<string, (List<string> Tags, HashSet<string> Seen)>(StringComparer.Ordinal);
        foreach (NodeService instance in instances)
        {
            if (!names.TryGetValue(instance.Service, out (List<string> Tags, HashSet<string> Seen) service))
            {
                service = ([], []);
                names.Add(instance.Service, service);
            }

            foreach (string tag in instance.Tags ?? [])
            {
                if (service.Seen.Add(tag)) service.Tags.Add(tag);
            }
        }

        return [.. names.Select(static pair => new ServiceTags(pair.Key, pair.Value.Tags))];
    }

    private Dictionary<string, int> CountMeshInstances()
    {
        var counts = ServiceKinds.InMesh.ToDictionary(static kind => kind, static _ => 0);
        foreach (ByteMapEntry<NodeService> entry in byName.All())
        {
            if (counts.TryGetValue(entry.Value.Kind, out int count)) counts[entry.Value.Kind] = count + 1;
            if (entry.Value.Connect.Native) counts[ServiceKinds.ConnectNative]++;
        }

        Volatile.Write(ref _meshInstances, counts);
        return counts;
    }

    private IReadOnlyList<ServiceTags> Build()
    {
        var instances = new List<NodeService>(byName.Count);
        foreach (ByteMapEntry<NodeService> entry in byName.All()) instances.Add(entry.Value);
        IReadOnlyList<ServiceTags> services = Group(instances);
        Volatile.Write(ref _services, services);
        return services;
    }
}
