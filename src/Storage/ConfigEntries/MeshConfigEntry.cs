using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Mesh-wide settings. The kind and the fixed name are implicit and not encoded.</summary>
[ConsulStruct]
public sealed record MeshConfigEntry : IConfigEntry
{
    public TransparentProxyMeshConfig TransparentProxy { get; init; } = TransparentProxyMeshConfig.None;

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    string IConfigEntry.EntryKind => ConfigEntryKinds.Mesh;

    string IConfigEntry.Name => ConfigEntryKinds.Mesh;

    public IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex) =>
        this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };
}

/// <param name="MeshDestinationsOnly">Proxies block traffic to destinations outside the mesh.</param>
[ConsulStruct]
public sealed record TransparentProxyMeshConfig(bool MeshDestinationsOnly)
{
    public static readonly TransparentProxyMeshConfig None = new(false);
}
