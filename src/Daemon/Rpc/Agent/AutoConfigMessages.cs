using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A client agent's request for its initial configuration.</summary>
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

    /// <summary>The PEM certificate signing request; empty if no certificate is needed.</summary>
    [Field("CSR", Number = 7)]
    public string Csr { get; init; } = "";
}

/// <summary>Everything that a client agent needs to join the cluster.</summary>
[ConsulStruct(Lenient = true)]
public sealed record AutoConfigResponse
{
    [Field(Number = 1)]
    public AutoConfigValues? Config { get; init; }

    /// <summary>Null if Connect is disabled.</summary>
    [Field("CARoots", Number = 2)]
    public AutoConfigRoots? CaRoots { get; init; }

    [Field(Number = 3)]
    public IssuedCert? Certificate { get; init; }

    /// <summary>The CA certificates that verify the servers' own certificates.</summary>
    [Field("ExtraCACertificates", Number = 4)]
    public IReadOnlyList<string> ExtraCaCertificates { get; init; } = [];
}

[ConsulStruct(Lenient = true)]
public sealed class AutoConfigValues
{
    [Field(Number = 1)]
    public string Datacenter { get; init; } = "";

    [Field(Number = 2)]
    public string PrimaryDatacenter { get; init; } = "";

    [Field(Number = 3)]
    public string NodeName { get; init; } = "";

    [Field("ACL", Number = 5)]
    public AutoConfigAcl? Acl { get; init; }

    [Field(Number = 7)]
    public AutoConfigGossip? Gossip { get; init; }

    [Field("TLS", Number = 8)]
    public AutoConfigTls? Tls { get; init; }
}

[ConsulStruct(Lenient = true)]
public sealed class AutoConfigAcl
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
    public AutoConfigTokens? Tokens { get; init; }
}

/// <summary>Consul's message has fields for several tokens, but servers only set the agent token.</summary>
[ConsulStruct(Lenient = true)]
public sealed class AutoConfigTokens
{
    [Field(Number = 5)]
    public string Agent { get; init; } = "";
}

[ConsulStruct(Lenient = true)]
public sealed class AutoConfigGossip
{
    [Field(Number = 1)]
    public AutoConfigEncryption? Encryption { get; init; }

    [Field("RetryJoinLAN", Number = 2)]
    public IReadOnlyList<string> RetryJoinLan { get; init; } = [];
}

[ConsulStruct(Lenient = true)]
public sealed class AutoConfigEncryption
{
    [Field(Number = 1)]
    public string Key { get; init; } = "";

    [Field(Number = 2)]
    public bool VerifyIncoming { get; init; }

    [Field(Number = 3)]
    public bool VerifyOutgoing { get; init; }
}

[ConsulStruct(Lenient = true)]
public sealed class AutoConfigTls
{
    [Field(Number = 1)]
    public bool VerifyOutgoing { get; init; }

    [Field(Number = 2)]
    public bool VerifyServerHostname { get; init; }

    /// <summary>A comma-separated list of cipher suite names.</summary>
    [Field(Number = 3)]
    public string CipherSuites { get; init; } = "";

    [Field(Number = 4)]
    public string MinVersion { get; init; } = "";

    /// <summary>Consul 1.16 knows this field by another name, and does not start with a persisted file that contains this one.</summary>
    [Field(Number = 5, OmitEmpty = true)]
    public bool PreferServerCipherSuites { get; init; }
}

/// <summary>The Connect CA roots, and the index from which the client starts watching them.</summary>
[ConsulStruct(Lenient = true)]
public sealed class AutoConfigRoots
{
    [Field("ActiveRootID", Number = 1)]
    public string ActiveRootId { get; init; } = "";

    [Field(Number = 2)]
    public string TrustDomain { get; init; } = "";

    [Field(Number = 3)]
    public IReadOnlyList<CARoot> Roots { get; init; } = [];

    [Field(Number = 4)]
    public AutoConfigIndex? QueryMeta { get; init; }

    public static AutoConfigRoots From(IndexedCARoots roots, ulong index) => new()
    {
        ActiveRootId = roots.ActiveRootId,
        TrustDomain = roots.TrustDomain,
        Roots = roots.Roots,
        QueryMeta = new AutoConfigIndex { Index = index },
    };
}

[ConsulStruct(Lenient = true)]
public sealed class AutoConfigIndex
{
    [Field(Number = 1)]
    public ulong Index { get; init; }
}
