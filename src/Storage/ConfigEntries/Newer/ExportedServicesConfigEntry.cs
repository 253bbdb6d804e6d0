using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The services that cluster peers may import. Stored only in the primary datacenter.</summary>
[ConsulStruct]
public sealed record ExportedServicesConfigEntry : IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<ExportedService>? Services { get; init; }

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    string IConfigEntry.EntryKind => ConfigEntryKinds.ExportedServices;

    public IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex) =>
        this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };
}

[ConsulStruct]
public sealed record ExportedService
{
    public string Name { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Namespace { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<ServiceConsumer>? Consumers { get; init; }
}

[ConsulStruct]
public sealed record ServiceConsumer
{
    [Field(FileKey = "peer_name", OmitEmpty = true)]
    public string Peer { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string SamenessGroup { get; init; } = "";
}
