using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Mesh-wide settings. The kind and the fixed name are implicit and not encoded.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.Mesh, SingletonName = ConfigEntryKinds.Mesh)]
public sealed partial record MeshConfigEntry : ConfigEntryBase, IConfigEntry
{
    public TransparentProxyMeshConfig TransparentProxy { get; init; } = TransparentProxyMeshConfig.None;

    [Field("AllowEnablingPermissiveMutualTLS", OmitEmpty = true, Level = 1)]
    public bool AllowEnablingPermissiveMutualTls { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public bool ValidateClusters { get; init; }

    [Field("TLS", OmitEmpty = true, Level = 1)]
    public MeshTlsConfig? Tls { get; init => field = OptionalBlock.OrNull(value); }

    [Field("HTTP", OmitEmpty = true, Level = 1)]
    public MeshHttpConfig? Http { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true, Level = 1)]
    public PeeringMeshConfig? Peering { get; init => field = OptionalBlock.OrNull(value); }

    string IConfigEntry.Name => ConfigEntryKinds.Mesh;

    IConfigEntry IConfigEntry.Normalize() => this;

    string? IConfigEntry.Check() => MeshRules.Check(this);
}

/// <param name="MeshDestinationsOnly">Proxies block traffic to destinations outside the mesh.</param>
[ConsulStruct]
public sealed record TransparentProxyMeshConfig(bool MeshDestinationsOnly)
{
    public static readonly TransparentProxyMeshConfig None = new(false);
}

/// <summary>TLS settings for the connections between proxies.</summary>
[ConsulStruct("MeshTLSConfig")]
public sealed record MeshTlsConfig : IOptionalBlock
{
    [Field(OmitEmpty = true)]
    public MeshDirectionalTlsConfig? Incoming { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true)]
    public MeshDirectionalTlsConfig? Outgoing { get; init => field = OptionalBlock.OrNull(value); }

    bool IOptionalBlock.IsEmpty => Incoming is null && Outgoing is null;
}

[ConsulStruct("MeshDirectionalTLSConfig")]
public sealed record MeshDirectionalTlsConfig : IOptionalBlock
{
    [Field("TLSMinVersion", OmitEmpty = true)]
    public string MinVersion { get; init; } = "";

    [Field("TLSMaxVersion", OmitEmpty = true)]
    public string MaxVersion { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? CipherSuites { get; init => field = OptionalBlock.OrNull(value); }

    bool IOptionalBlock.IsEmpty => this is { MinVersion: "", MaxVersion: "", CipherSuites: null };
}

[ConsulStruct("MeshHTTPConfig")]
public sealed record MeshHttpConfig : IOptionalBlock
{
    [Field(OmitEmpty = true)]
    public bool SanitizeXForwardedClientCert { get; init; }

    [Field(OmitEmpty = true)]
    public MeshDirectionalHttpConfig? Incoming { get; init => field = OptionalBlock.OrNull(value); }

    bool IOptionalBlock.IsEmpty => !SanitizeXForwardedClientCert && Incoming is null;
}

[ConsulStruct("MeshDirectionalHTTPConfig")]
public sealed record MeshDirectionalHttpConfig : IOptionalBlock, ILeveled
{
    [Field(OmitEmpty = true)]
    public RequestNormalizationMeshConfig? RequestNormalization { get; init => field = OptionalBlock.OrNull(value); }

    bool IOptionalBlock.IsEmpty => RequestNormalization is null;

    StateFeature? ILeveled.RequiredFeature => RequestNormalization is null ? null : new(1, "request normalization settings");
}

[ConsulStruct]
public sealed record RequestNormalizationMeshConfig : IOptionalBlock
{
    [Field(OmitEmpty = true)]
    public bool InsecureDisablePathNormalization { get; init; }

    [Field(OmitEmpty = true)]
    public bool MergeSlashes { get; init; }

    [Field(OmitEmpty = true)]
    public string PathWithEscapedSlashesAction { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string HeadersWithUnderscoresAction { get; init; } = "";

    bool IOptionalBlock.IsEmpty =>
        !InsecureDisablePathNormalization && !MergeSlashes
        && this is { PathWithEscapedSlashesAction: "", HeadersWithUnderscoresAction: "" };
}

[ConsulStruct]
public sealed record PeeringMeshConfig : IOptionalBlock
{
    [Field(OmitEmpty = true)]
    public bool PeerThroughMeshGateways { get; init; }

    bool IOptionalBlock.IsEmpty => !PeerThroughMeshGateways;
}
