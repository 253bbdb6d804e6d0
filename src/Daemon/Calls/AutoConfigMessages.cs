using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Calls;

/// <summary>A client agent asks for its settings.</summary>
[ConsulStruct]
public sealed class AutoConfigRequest
{
    [Field(Number = 1)]
    public string Datacenter { get; init; } = "";

    [Field(Number = 2)]
    public string Node { get; init; } = "";

    [Field(Number = 4)]
    public string Segment { get; init; } = "";

    /// <summary>The intro token.</summary>
    [Field("JWT", Number = 5)]
    public string Jwt { get; init; } = "";

    /// <summary>In PEM, or empty when no certificate is wanted.</summary>
    [Field("CSR", Number = 7)]
    public string Csr { get; init; } = "";
}

/// <summary>All that a client agent needs to take part.</summary>
[ConsulStruct(Lenient = true)]
public sealed record AutoConfigResponse
{
    [Field(Number = 1)]
    public GivenSettings? Config { get; init; }

    /// <summary>Null without the mesh.</summary>
    [Field("CARoots", Number = 2)]
    public GivenRoots? CaRoots { get; init; }

    [Field(Number = 3)]
    public IssuedCert? Certificate { get; init; }

    /// <summary>The authorities of the servers' own certificates.</summary>
    [Field("ExtraCACertificates", Number = 4)]
    public IReadOnlyList<string> ExtraCaCertificates { get; init; } = [];
}

[ConsulStruct(Lenient = true)]
public sealed class GivenSettings
{
    [Field(Number = 1)]
    public string Datacenter { get; init; } = "";

    [Field(Number = 2)]
    public string PrimaryDatacenter { get; init; } = "";

    [Field(Number = 3)]
    public string NodeName { get; init; } = "";

    [Field("ACL", Number = 5)]
    public GivenAcl? Acl { get; init; }

    [Field(Number = 7)]
    public GivenGossip? Gossip { get; init; }

    [Field("TLS", Number = 8)]
    public GivenTls? Tls { get; init; }
}

[ConsulStruct(Lenient = true)]
public sealed class GivenAcl
{
    [Field(Number = 1)]
    public bool Enabled { get; init; }

    [Field("PolicyTTL", Number = 2)]
    public string PolicyTtl { get; init; } = "";

    [Field("RoleTTL", Number = 3)]
    public string RoleTtl { get; init; } = "";

    [Field("TokenTTL", Number = 4)]
    public string TokenTtl { get; init; } = "";

    [Field(Number = 5)]
    public string DownPolicy { get; init; } = "";

    [Field(Number = 6)]
    public string DefaultPolicy { get; init; } = "";

    [Field(Number = 7)]
    public bool EnableKeyListPolicy { get; init; }

    [Field(Number = 8)]
    public GivenTokens? Tokens { get; init; }
}

/// <summary>Of the tokens that the message has room for, servers give this one alone.</summary>
[ConsulStruct(Lenient = true)]
public sealed class GivenTokens
{
    [Field(Number = 5)]
    public string Agent { get; init; } = "";
}

[ConsulStruct(Lenient = true)]
public sealed class GivenGossip
{
    [Field(Number = 1)]
    public GivenEncryption? Encryption { get; init; }

    [Field("RetryJoinLAN", Number = 2)]
    public IReadOnlyList<string> RetryJoinLan { get; init; } = [];
}

[ConsulStruct(Lenient = true)]
public sealed class GivenEncryption
{
    [Field(Number = 1)]
    public string Key { get; init; } = "";

    [Field(Number = 2)]
    public bool VerifyIncoming { get; init; }

    [Field(Number = 3)]
    public bool VerifyOutgoing { get; init; }
}

[ConsulStruct(Lenient = true)]
public sealed class GivenTls
{
    [Field(Number = 1)]
    public bool VerifyOutgoing { get; init; }

    [Field(Number = 2)]
    public bool VerifyServerHostname { get; init; }

    /// <summary>Names with commas between them.</summary>
    [Field(Number = 3)]
    public string CipherSuites { get; init; } = "";

    [Field(Number = 4)]
    public string MinVersion { get; init; } = "";

    [Field(Number = 5)]
    public bool PreferServerCipherSuites { get; init; }
}

/// <summary>The roots of the mesh, with the index from which on the client follows them.</summary>
[ConsulStruct(Lenient = true)]
public sealed class GivenRoots
{
    [Field("ActiveRootID", Number = 1)]
    public string ActiveRootId { get; init; } = "";

    [Field(Number = 2)]
    public string TrustDomain { get; init; } = "";

    [Field(Number = 3)]
    public IReadOnlyList<CARoot> Roots { get; init; } = [];

    [Field(Number = 4)]
    public GivenIndex? QueryMeta { get; init; }

    public static GivenRoots Of(IndexedCARoots roots, ulong index) => new()
    {
        ActiveRootId = roots.ActiveRootId,
        TrustDomain = roots.TrustDomain,
        Roots = roots.Roots,
        QueryMeta = new GivenIndex { Index = index },
    };
}

[ConsulStruct(Lenient = true)]
public sealed class GivenIndex
{
    [Field(Number = 1)]
    public ulong Index { get; init; }
}
