namespace Consul.Fast.Storage.Records;

/// <summary>A root certificate that the mesh trusts. One root is active and is used to sign new certificates.</summary>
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

    /// <summary>The intermediates appended to every signed certificate.</summary>
    [Field(Number = 9)]
    public IReadOnlyList<string>? IntermediateCerts { get; init; }

    [Field(NotInJson = true, Number = 10)]
    public string SigningCert { get; init; } = "";

    [Field(NotInJson = true, Number = 11)]
    public string SigningKey { get; init; } = "";

    [Field(Number = 12)]
    public bool Active { get; init; }

    /// <summary>When another root replaced this one.</summary>
    [Field(NotInJson = true, Number = 13)]
    public GoTime RotatedOutAt { get; init; }

    [Field(Number = 14)]
    public string PrivateKeyType { get; init; } = "";

    [Field(Number = 15)]
    public long PrivateKeyBits { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}

/// <summary>The Connect CA configuration. A singleton record.</summary>
[ConsulStruct]
public sealed record CAConfiguration
{
    /// <summary>Part of every identity in certificates; never changes.</summary>
    [Field("ClusterID", NotInJson = true)]
    public string ClusterId { get; init; } = "";

    public string Provider { get; init; } = "";

    public FreeMap? Config { get; init; }

    /// <summary>Opaque state persisted by the provider.</summary>
    public SortedMap<string>? State { get; init; }

    /// <summary>Rotates to a new root even if the previous root cannot cross-sign it.</summary>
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
