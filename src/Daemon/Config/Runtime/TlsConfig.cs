using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>TLS certificates and verification settings. Paths are empty if not configured.</summary>
internal sealed record TlsConfig
{
    public string CaFile { get; init; } = "";

    public string CaPath { get; init; } = "";

    public string CertFile { get; init; } = "";

    public string KeyFile { get; init; } = "";

    /// <summary>The name expected in certificates instead of the node name.</summary>
    public string ServerName { get; init; } = "";

    /// <summary><c>tls10</c> to <c>tls13</c>.</summary>
    public string MinVersion { get; init; } = KeyDefaults.Text("tls_min_version");

    /// <summary>Cipher suite names; empty for the defaults.</summary>
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    public bool PreferServerCipherSuites { get; init; }

    public bool VerifyIncoming { get; init; }

    public bool VerifyIncomingRpc { get; init; }

    public bool VerifyIncomingHttps { get; init; }

    public bool VerifyOutgoing { get; init; }

    public bool VerifyServerHostname { get; init; }

    /// <summary>Separate settings for the HTTPS listener; null if it uses the shared settings.</summary>
    public TlsConfig? OwnHttps { get; init; }

    /// <summary>Separate settings for the gRPC listener; null if it uses the shared settings.</summary>
    public TlsConfig? OwnGrpc { get; init; }

    /// <summary>Whether the gRPC listener requires client certificates. <c>VerifyIncoming</c> does not apply to it.</summary>
    public bool VerifyIncomingGrpc { get; init; }

    /// <summary>Whether RPC and HTTPS both require client certificates, and no setting says whether the gRPC listener does.</summary>
    public bool ImpliesVerifyIncomingGrpc { get; init; }

    /// <summary>Whether the gRPC listener uses the certificate that the servers issue, unless it has a certificate file.</summary>
    public bool GrpcUsesAutoCertificate { get; init; }

    /// <summary>The file settings that <see cref="OwnHttps"/> overrides, such as <c>cert_file</c>.</summary>
    public IReadOnlyList<string> OwnFiles { get; init; } = [];

    /// <summary>Returns the settings for the HTTPS listener.</summary>
    public TlsConfig ForHttps() => OwnHttps ?? this;
}
