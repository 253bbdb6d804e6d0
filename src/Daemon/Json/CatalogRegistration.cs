using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The body of a request to <c>/v1/catalog/register</c>.</summary>
[ConsulStruct]
internal sealed record CatalogRegistration(
    string Datacenter, [property: Field("ID")] string Id, string Node, string Address, SortedMap<string>? TaggedAddresses,
    SortedMap<string>? NodeMeta, [property: Field(OmitEmpty = true)] Locality? Locality, bool SkipNodeUpdate, NodeService Service,
    IReadOnlyList<HealthCheck> Checks);
