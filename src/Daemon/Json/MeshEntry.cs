using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The mesh config entry in the HTTP API's format, which adds the <c>Kind</c> field that the entry lacks.</summary>
[ConsulStruct]
public sealed record MeshEntry
{
    public string Kind { get; init; } = ConfigEntryKinds.Mesh;

    [Inline("TransparentProxy", "AllowEnablingPermissiveMutualTLS", "ValidateClusters", "TLS", "HTTP", "Peering")]
    [Inline("Meta", "CreateIndex", "ModifyIndex")]
    public MeshConfigEntry Entry { get; init; } = new();
}
