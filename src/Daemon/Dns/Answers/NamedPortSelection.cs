using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Answers a lookup that names a port.</summary>
internal static class NamedPortSelection
{
    /// <summary>Returns the instances that have the port, each with that number as its <c>Port</c>.</summary>
    public static IReadOnlyList<CheckServiceNode> Select(IReadOnlyList<CheckServiceNode> instances, string name) =>
    [
        .. from instance in instances
           from port in (instance.Service.Ports ?? []).Where(port => port.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Take(1)
           select port.Default ? instance : instance with { Service = WithPort(instance.Service, port.Port) },
    ];

    /// <summary>The ports of tagged addresses translate the default port, so they do not apply to another one.</summary>
    private static NodeService WithPort(NodeService service, long port) => service with
    {
        Port = port,
        TaggedAddresses = service.TaggedAddresses is { } tagged
            ? SortedMap<ServiceAddress>.Create(tagged.Select(pair => KeyValuePair.Create(pair.Key, pair.Value with { Port = port })))
            : null,
    };
}
