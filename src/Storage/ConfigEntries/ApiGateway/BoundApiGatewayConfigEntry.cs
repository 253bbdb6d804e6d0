using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The routes and certificates of an API gateway's listeners. Consul's agents configure their gateways from this entry.</summary>
[ConsulStruct("BoundAPIGatewayConfigEntry")]
[ConfigEntry(ConfigEntryKinds.BoundApiGateway, Level = ConfigEntryStatus.Level, IsDerived = true)]
public sealed partial record BoundApiGatewayConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<BoundApiGatewayListener>? Listeners { get; init; }

    IConfigEntry IConfigEntry.Normalize() => this;

    string? IConfigEntry.Check() => null;
}

[ConsulStruct("BoundAPIGatewayListener")]
public sealed record BoundApiGatewayListener
{
    public string Name { get; init; } = "";

    public IReadOnlyList<ResourceReference>? Routes { get; init; }

    public IReadOnlyList<ResourceReference>? Certificates { get; init; }
}
