using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The services that an ingress gateway exposes to clients outside the mesh.</summary>
[ConsulStruct]
public sealed record IngressGatewayConfigEntry : IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    [Field("TLS")]
    public GatewayTlsConfig Tls { get; init; } = GatewayTlsConfig.None;

    public IReadOnlyList<IngressListener>? Listeners { get; init; }

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    string IConfigEntry.EntryKind => ConfigEntryKinds.IngressGateway;

    public IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex) =>
        this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };
}

[ConsulStruct("GatewayTLSConfig")]
public sealed record GatewayTlsConfig(bool Enabled)
{
    public static readonly GatewayTlsConfig None = new(false);
}

[ConsulStruct]
public sealed record IngressListener(long Port, string Protocol, IReadOnlyList<IngressService>? Services);

/// <param name="Name">A service, or <see cref="ConfigEntryKinds.Wildcard"/>.</param>
/// <param name="Hosts">Host names that route to the service; null and empty are distinct.</param>
[ConsulStruct]
public sealed record IngressService(
    string Name, IReadOnlyList<string>? Hosts, [property: Field(OmitEmpty = true)] SortedMap<string>? Meta);

/// <summary>The services outside the mesh that a terminating gateway routes to.</summary>
[ConsulStruct]
public sealed record TerminatingGatewayConfigEntry : IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<LinkedService>? Services { get; init; }

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    string IConfigEntry.EntryKind => ConfigEntryKinds.TerminatingGateway;

    public IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex) =>
        this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };
}

/// <param name="Name">A service, or <see cref="ConfigEntryKinds.Wildcard"/>.</param>
[ConsulStruct]
public sealed record LinkedService(
    [property: Field(OmitEmpty = true)] string Name,
    [property: Field("CAFile", OmitEmpty = true)] string CaFile,
    [property: Field(OmitEmpty = true)] string CertFile,
    [property: Field(OmitEmpty = true)] string KeyFile,
    [property: Field("SNI", OmitEmpty = true)] string Sni);
