namespace Consul.Fast.Storage.Records;

/// <summary>A root certificate that the mesh trusts. One of them is active: certificates are signed under it.</summary>
[ConsulStruct(Lenient = true, RaftIndex = 16)]
public sealed record CARoot
{
    [Field("ID", Number = 1)]
    public string Id { get; init; } = "";

    [Field(Number = 2)]
    public string Name { get; init; } = "";

    [Field(Number = 3)]
    public ulong SerialNumber { get; init; }

    [Field("SigningKeyID", Number = 4)]
    public string SigningKeyId { get; init; } = "";

    [Field(Number = 5)]
    public string ExternalTrustDomain { get; init; } = "";

    [Field(Number = 6)]
    public GoTime NotBefore { get; init; }

    [Field(Number = 7)]
    public GoTime NotAfter { get; init; }

    [Field(Number = 8)]
    public string RootCert { get; init; } = "";

    /// <summary>Goes along with every certificate signed.</summary>
    [Field(Number = 9)]
    public IReadOnlyList<string>? IntermediateCerts { get; init; }

    [Field(NotInJson = true, Number = 10)]
    public string SigningCert { get; init; } = "";

    [Field(NotInJson = true, Number = 11)]
    public string SigningKey { get; init; } = "";

    [Field(Number = 12)]
    public bool Active { get; init; }

    /// <summary>When another root took its place.</summary>
    [Field(NotInJson = true, Number = 13)]
    public GoTime RotatedOutAt { get; init; }

    [Field(Number = 14)]
    public string PrivateKeyType { get; init; } = "";

    [Field(Number = 15)]
    public long PrivateKeyBits { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}

/// <summary>The configuration of the mesh's certificate authority: the one record of its table.</summary>
[ConsulStruct]
public sealed record CAConfiguration
{
    /// <summary>Part of all names in certificates; never changes.</summary>
    [Field("ClusterID", NotInJson = true)]
    public string ClusterId { get; init; } = "";

    public string Provider { get; init; } = "";

    public FreeMap? Config { get; init; }

    /// <summary>What the provider notes for itself.</summary>
    public SortedMap<string>? State { get; init; }

    /// <summary>A new root is taken even if the one before it cannot vouch for it.</summary>
    [Field(Aliases = ["force_without_cross_signing"])]
    public bool ForceWithoutCrossSigning { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}

/// <summary>The keys of the built-in provider.</summary>
[ConsulStruct]
public sealed record CAConsulProviderState
{
    [Field("ID")]
    public string Id { get; init; } = "";

    public string PrivateKey { get; init; } = "";

    public string RootCert { get; init; } = "";

    public string IntermediateCert { get; init; } = "";

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}
