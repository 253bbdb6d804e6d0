using System.Net;
using System.Net.Sockets;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Definitions;

/// <summary>Converts a service definition to the record that the agent and the catalog store.</summary>
internal static class ServiceConversion
{
    private const string Ipv4Suffix = "_ipv4";
    private const string Ipv6Suffix = "_ipv6";

    public static NodeService ToService(ServiceDefinition definition) => new()
    {
        Kind = definition.Kind,
        Id = definition.Id.Length > 0 ? definition.Id : definition.Name,
        Service = definition.Name,
        Tags = definition.Tags,
        Address = definition.Address,
        TaggedAddresses = WithAddressesOfFamily(definition),
        Meta = definition.Meta,
        Port = ServicePort.Resolve(definition.Port, definition.Ports),
        Ports = definition.Ports,
        SocketPath = definition.SocketPath,
        Weights = definition.Weights ?? ServiceWeights.Default,
        EnableTagOverride = definition.EnableTagOverride,
        Locality = definition.Locality,
        Proxy = definition.Proxy is { } proxy ? WithDestinationTypes(proxy) : ServiceProxy.None,
        Connect = definition.Connect is { Native: true } ? new ServiceConnect(true, null) : ServiceConnect.None,
    };

    /// <summary>Converts a service and retains its sidecar definition, for validation rules that cover both.</summary>
    public static NodeService ToServiceWithSidecar(ServiceDefinition definition) =>
        ToService(definition) with { Connect = definition.Connect ?? ServiceConnect.None };

    /// <summary>Defaults each upstream's destination type to <c>service</c>.</summary>
    public static ServiceProxy WithDestinationTypes(ServiceProxy proxy) =>
        proxy.Upstreams is not { } upstreams || upstreams.All(static upstream => upstream.DestinationType.Length > 0)
            ? proxy
            : proxy with
            {
                Upstreams =
                [
                    .. upstreams.Select(static upstream =>
                        upstream.DestinationType.Length > 0 ? upstream : upstream with { DestinationType = "service" }),
                ],
            };

    /// <summary>Adds the default tagged addresses of a service that has an IP address.</summary>
    private static SortedMap<ServiceAddress>? WithAddressesOfFamily(ServiceDefinition definition)
    {
        if (!IPAddress.TryParse(definition.Address, out IPAddress? address)) return definition.TaggedAddresses;
        string suffix = address.AddressFamily == AddressFamily.InterNetworkV6 ? Ipv6Suffix : Ipv4Suffix;
        var own = new ServiceAddress(definition.Address, ServicePort.Resolve(definition.Port, definition.Ports));
        KeyValuePair<string, ServiceAddress>[] defaults = [new("lan" + suffix, own), new("wan" + suffix, own)];
        return SortedMap<ServiceAddress>.Create(defaults.Concat(definition.TaggedAddresses ?? SortedMap<ServiceAddress>.Empty));
    }
}
