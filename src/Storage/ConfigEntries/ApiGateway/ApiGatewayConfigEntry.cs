using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The listeners of an API gateway. Routes attach to them by reference.</summary>
[ConsulStruct("APIGatewayConfigEntry")]
[ConfigEntry(ConfigEntryKinds.ApiGateway, Level = 1, ConsulVersion = "1.15.0")]
public sealed partial record ApiGatewayConfigEntry : ConfigEntryBase, IStatusEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<ApiGatewayListener>? Listeners { get; init; }

    [Field(NotCompared = true)]
    public ConfigEntryStatus Status { get; init; } = new();

    IStatusEntry IStatusEntry.WithStatus(ConfigEntryStatus status) => this with { Status = status };

    IConfigEntry IConfigEntry.Normalize() => ApiGatewayRules.Normalize(this);

    string? IConfigEntry.Check() => ApiGatewayRules.Check(this);
}

[ConsulStruct("APIGatewayListener")]
public sealed record ApiGatewayListener
{
    public string Name { get; init; } = "";

    public string Hostname { get; init; } = "";

    public long Port { get; init; }

    public string Protocol { get; init; } = "";

    [Field("TLS")]
    public ApiGatewayTls Tls { get; init; } = new();

    [Field(InputOnly = true)]
    public ApiGatewayPolicy? Override { get; init; }

    [Field(InputOnly = true)]
    public ApiGatewayPolicy? Default { get; init; }
}

[ConsulStruct("APIGatewayTLSConfiguration")]
public sealed record ApiGatewayTls
{
    public IReadOnlyList<ResourceReference>? Certificates { get; init; }

    [Field(OmitEmpty = true, FileKey = "tls_max_version")]
    public string MaxVersion { get; init; } = "";

    [Field(OmitEmpty = true, FileKey = "tls_min_version")]
    public string MinVersion { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? CipherSuites { get; init; }
}

[ConsulStruct("APIGatewayPolicy")]
public sealed record ApiGatewayPolicy
{
    [Field("JWT", InputOnly = true)]
    public GatewayJwtRequirement? Jwt { get; init; }
}

/// <summary>JWT verification at a gateway is a Consul Enterprise feature, so only an empty block is accepted.</summary>
[ConsulStruct("APIGatewayJWTRequirement")]
public sealed record GatewayJwtRequirement;

/// <summary>Refers to another config entry, or to one section of it, such as a listener.</summary>
[ConsulStruct]
public sealed record ResourceReference
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public string SectionName { get; init; } = "";
}
