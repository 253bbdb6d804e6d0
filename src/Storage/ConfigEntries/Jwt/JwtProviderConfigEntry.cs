using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>How proxies find and verify the JSON web tokens of one issuer. Intentions refer to a provider by name.</summary>
[ConsulStruct("JWTProviderConfigEntry")]
[ConfigEntry(ConfigEntryKinds.JwtProvider, Level = 1, ConsulVersion = "1.16.0", DependencyRank = 0)]
public sealed partial record JwtProviderConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    [Field("JSONWebKeySet", OmitEmpty = true)]
    public JwtKeySet? KeySet { get; init; }

    [Field(OmitEmpty = true)]
    public string Issuer { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Audiences { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<JwtLocation>? Locations { get; init; }

    [Field(OmitEmpty = true)]
    public JwtForwarding? Forwarding { get; init; }

    [Field(OmitEmpty = true)]
    public long ClockSkewSeconds { get; init; }

    [Field(OmitEmpty = true)]
    public JwtCacheConfig? CacheConfig { get; init; }

    IConfigEntry IConfigEntry.Normalize() => JwtProviderRules.Normalize(this);

    string? IConfigEntry.Check() => JwtProviderRules.Check(this);
}

/// <summary>Where a request carries its token. Exactly one field is set.</summary>
[ConsulStruct("JWTLocation")]
public sealed record JwtLocation
{
    [Field(OmitEmpty = true)]
    public JwtHeaderLocation? Header { get; init; }

    [Field(OmitEmpty = true)]
    public JwtNamedLocation? QueryParam { get; init; }

    [Field(OmitEmpty = true)]
    public JwtNamedLocation? Cookie { get; init; }
}

[ConsulStruct("JWTLocationHeader")]
public sealed record JwtHeaderLocation
{
    [Field(OmitEmpty = true)]
    public string Name { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string ValuePrefix { get; init; } = "";

    [Field(OmitEmpty = true)]
    public bool Forward { get; init; }
}

/// <summary>A query parameter or a cookie.</summary>
[ConsulStruct]
public sealed record JwtNamedLocation
{
    [Field(OmitEmpty = true)]
    public string Name { get; init; } = "";
}

[ConsulStruct("JWTForwardingConfig")]
public sealed record JwtForwarding
{
    [Field(OmitEmpty = true)]
    public string HeaderName { get; init; } = "";

    [Field(OmitEmpty = true)]
    public bool PadForwardPayloadHeader { get; init; }
}

[ConsulStruct("JWTCacheConfig")]
public sealed record JwtCacheConfig
{
    [Field(OmitEmpty = true)]
    public long Size { get; init; }
}

/// <summary>The keys that verify tokens. Exactly one field is set.</summary>
[ConsulStruct("JSONWebKeySet")]
public sealed record JwtKeySet
{
    [Field(OmitEmpty = true)]
    public LocalJwks? Local { get; init; }

    [Field(OmitEmpty = true)]
    public RemoteJwks? Remote { get; init; }
}

[ConsulStruct("LocalJWKS")]
public sealed record LocalJwks
{
    [Field("JWKS", OmitEmpty = true)]
    public string Jwks { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Filename { get; init; } = "";
}

/// <summary>A key set that proxies download. Servers never fetch it.</summary>
[ConsulStruct("RemoteJWKS")]
public sealed record RemoteJwks : ILeveled
{
    [Field("URI", OmitEmpty = true)]
    public string Uri { get; init; } = "";

    [Field(OmitEmpty = true)]
    public long RequestTimeoutMs { get; init; }

    [Field("CacheDuration", OmitEmpty = true)]
    public long CacheDurationNs { get; init; }

    [Field(OmitEmpty = true)]
    public bool FetchAsynchronously { get; init; }

    [Field("UseSNI", OmitEmpty = true)]
    public bool UseSni { get; init; }

    [Field(OmitEmpty = true)]
    public JwksRetryPolicy? RetryPolicy { get; init; }

    [Field("JWKSCluster", OmitEmpty = true)]
    public JwksCluster? Cluster { get; init; }

    StateFeature? ILeveled.RequiredFeature => UseSni ? new(1, "SNI settings of JWT key sets")
        : Cluster is null ? null : new(1, "cluster settings of JWT key sets");
}

[ConsulStruct("JWKSRetryPolicy")]
public sealed record JwksRetryPolicy
{
    [Field(OmitEmpty = true)]
    public long NumRetries { get; init; }

    [Field(OmitEmpty = true)]
    public JwksBackoff? RetryPolicyBackOff { get; init; }
}

[ConsulStruct("RetryPolicyBackOff")]
public sealed record JwksBackoff
{
    [Field("BaseInterval", OmitEmpty = true)]
    public long BaseIntervalNs { get; init; }

    [Field("MaxInterval", OmitEmpty = true)]
    public long MaxIntervalNs { get; init; }
}

[ConsulStruct("JWKSCluster")]
public sealed record JwksCluster
{
    [Field(OmitEmpty = true)]
    public string DiscoveryType { get; init; } = "";

    [Field("TLSCertificates", OmitEmpty = true)]
    public JwksTrust? Trust { get; init; }

    [Field("ConnectTimeout", OmitEmpty = true)]
    public long ConnectTimeoutNs { get; init; }
}

/// <summary>The CAs that verify the key set's server. Exactly one field is set.</summary>
[ConsulStruct("JWKSTLSCertificate")]
public sealed record JwksTrust
{
    [Field(OmitEmpty = true)]
    public JwksCertificateProvider? CaCertificateProviderInstance { get; init; }

    [Field("TrustedCA", OmitEmpty = true)]
    public JwksTrustedCa? TrustedCa { get; init; }
}

[ConsulStruct("JWKSTLSCertProviderInstance")]
public sealed record JwksCertificateProvider
{
    [Field(OmitEmpty = true)]
    public string InstanceName { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string CertificateName { get; init; } = "";
}

[ConsulStruct("JWKSTLSCertTrustedCA")]
public sealed record JwksTrustedCa
{
    [Field(OmitEmpty = true)]
    public string Filename { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string EnvironmentVariable { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string InlineString { get; init; } = "";

    [Field(OmitEmpty = true)]
    public byte[]? InlineBytes { get; init; }
}
