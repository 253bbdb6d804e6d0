namespace Consul.Fast.Net.Tls;

/// <summary>An agent's certificates and peer verification settings. Paths are empty if not configured.</summary>
public sealed record TlsSettings
{
    /// <summary>The prefix of the configuration block with the HTTPS listener's settings.</summary>
    private const string HttpsBlock = "tls.https.";

    /// <summary>PEM file of trusted CAs. Takes precedence over <see cref="CaPath"/>.</summary>
    public string CaFile { get; init; } = "";

    /// <summary>Directory that is searched recursively for trusted CAs.</summary>
    public string CaPath { get; init; } = "";

    /// <summary>PEM file with the certificate, followed by its intermediates. Ignored without <see cref="KeyFile"/>.</summary>
    public string CertFile { get; init; } = "";

    public string KeyFile { get; init; } = "";

    /// <summary>Minimum TLS version: <c>tls10</c>, <c>tls11</c>, <c>tls12</c> or <c>tls13</c>.</summary>
    public string MinVersion { get; init; } = "tls12";

    /// <summary>Cipher suites for versions before TLS 1.3, whose suites are always enabled. Empty for the library's defaults.</summary>
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>Requires incoming connections to use TLS with a certificate from a trusted CA.</summary>
    public bool VerifyIncoming { get; init; }

    /// <summary>Like <c>VerifyIncoming</c>, but only for the RPC port.</summary>
    public bool VerifyIncomingRpc { get; init; }

    /// <summary>Like <c>VerifyIncoming</c>, but only for HTTPS.</summary>
    public bool VerifyIncomingHttps { get; init; }

    /// <summary>
    /// Makes HTTPS verify a client's certificate, but accept every client. The caller checks <see cref="TlsConnectionInfo.PeerVerified"/>.
    /// </summary>
    public bool RequestsHttpsCertificate { get; init; }

    /// <summary>Requires outgoing connections to use TLS and the server's certificate to come from a trusted CA.</summary>
    public bool VerifyOutgoing { get; init; }

    /// <summary>
    /// Requires the server's certificate to have the server name of the dialed datacenter. Implies <see cref="VerifyOutgoing"/>.
    /// </summary>
    public bool VerifyServerHostname { get; init; }

    /// <summary>Certificates received from the cluster; null if there are none.</summary>
    public AutoConfigCertificates? AutoConfigCertificates { get; init; }

    /// <summary>True if the cluster will provide the certificate later, so its absence is not an error.</summary>
    public bool AwaitsCertificate { get; init; }

    /// <summary>The file settings, such as <c>cert_file</c>, that come from the HTTPS listener's block. Used in error messages.</summary>
    public IReadOnlyList<string> HttpsKeys { get; init; } = [];

    /// <summary>The domain suffix of server names. A trailing dot is ignored.</summary>
    public string Domain { get; init; } = "consul.";

    /// <summary>The local datacenter.</summary>
    public string Datacenter { get; init; } = "dc1";

    internal bool VerifiesRpc => VerifyIncoming || VerifyIncomingRpc;

    internal bool VerifiesHttps => VerifyIncoming || VerifyIncomingHttps;

    internal bool VerifiesOutgoing => VerifyOutgoing || VerifyServerHostname;

    /// <summary>Returns the certificate name that is reserved for a datacenter's servers.</summary>
    internal string ServerName(string datacenter) => $"server.{datacenter}.{(Domain.EndsWith('.') ? Domain[..^1] : Domain)}";

    /// <summary>Returns the full configuration key of a file setting.</summary>
    internal string GetKey(string name) => HttpsKeys.Contains(name) ? HttpsBlock + name : name;
}
