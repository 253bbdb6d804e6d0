namespace Consul.Fast.Storage.Records;

/// <summary>The mesh gateways of one datacenter, as the primary datacenter replicates them to all others. Immutable.</summary>
[ConsulStruct]
public sealed record FederationState
{
    /// <summary>The datacenter name (case-insensitive).</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>Null and empty are distinct.</summary>
    [Field(OmitEmpty = true)]
    public IReadOnlyList<FederationGateway>? MeshGateways { get; init; }

    /// <summary>When the datacenter last updated this state; null if never.</summary>
    public GoTime? UpdatedAt { get; init; }

    /// <summary>Index of the write in the primary datacenter.</summary>
    public ulong PrimaryModifyIndex { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}

/// <summary>An instance of a mesh gateway.</summary>
[ConsulStruct("CheckServiceNode")]
public sealed record FederationGateway(Node? Node, NodeService? Service, IReadOnlyList<HealthCheck?>? Checks);
