using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The services that cluster peers may import. Stored only in the primary datacenter.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.ExportedServices, Level = 1, ConsulVersion = "1.13.0", IsPrimaryOnly = true)]
public sealed partial record ExportedServicesConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<ExportedService>? Services { get; init; }

    IConfigEntry IConfigEntry.Normalize() => ExportedServicesRules.Normalize(this);

    string? IConfigEntry.Check() => ExportedServicesRules.Check(this);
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
