using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>A service in the JSON format of the agent endpoints.</summary>
/// <param name="Registered">The service.</param>
/// <param name="ContentHash">Omitted from the output if empty.</param>
/// <param name="Proxy">Null unless the service is a proxy.</param>
/// <param name="Connect">Null unless the service is Connect native.</param>
[ConsulStruct]
internal readonly record struct AgentService(
    [property: Inline("Kind", "ID", "Service", "Tags")]
    [property: Inline("Meta", "Port", Always = true)]
    [property: Inline("Ports", "Address", "SocketPath", "TaggedAddresses")]
    [property: Inline("Weights", "EnableTagOverride", Always = true)]
    [property: Inline("Locality")]
    NodeService Registered,
    [property: Field(OmitEmpty = true)] string ContentHash,
    [property: Field(OmitEmpty = true)] ServiceProxy? Proxy,
    [property: Field(OmitEmpty = true)] ServiceConnect? Connect,
    string Datacenter)
{
    public static AgentService From(NodeService service, string datacenter, string contentHash = "") => new(
        service,
        contentHash,
        ServiceKinds.IsProxy(service.Kind) ? Shown(service.Proxy) : null,
        service.Connect.Native ? service.Connect : null,
        datacenter);

    /// <summary>Clears <c>CentrallyConfigured</c> on the upstreams, because only the catalog endpoints report it.</summary>
    private static ServiceProxy Shown(ServiceProxy proxy) => proxy.Upstreams?.Any(static upstream => upstream.CentrallyConfigured) != true
        ? proxy
        : proxy with { Upstreams = [.. proxy.Upstreams.Select(static upstream => upstream with { CentrallyConfigured = false })] };
}
