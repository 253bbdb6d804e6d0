using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

[ConsulStruct]
public sealed class OperatorUsageRequest : QueryRequest
{
    /// <summary>Whether to include all other datacenters.</summary>
    public bool Global { get; set; }
}

/// <summary>The size of the catalog, by datacenter.</summary>
[ConsulStruct("Usage", IsReply = true)]
public sealed record UsageReport(SortedMap<ServiceUsage>? Usage);

/// <summary>The health of the whole catalog.</summary>
/// <param name="Nodes">One summary of all nodes, by their node checks.</param>
/// <param name="Services">One summary per service name, by the service checks of its instances.</param>
/// <param name="Checks">One summary per check name.</param>
[ConsulStruct(IsReply = true)]
public sealed record CatalogSummary(
    IReadOnlyList<HealthSummary>? Nodes, IReadOnlyList<HealthSummary>? Services, IReadOnlyList<HealthSummary>? Checks);

/// <summary>The number of nodes, instances or checks in each status.</summary>
[ConsulStruct]
public sealed record HealthSummary([property: Field(OmitEmpty = true)] string Name, int Total, int Passing, int Warning, int Critical);
