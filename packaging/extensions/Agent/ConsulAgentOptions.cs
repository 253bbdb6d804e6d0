namespace Consul.Fast.Extensions;

/// <summary>
/// How to reach the agent. A property that is null takes its value from the environment variable that it names, or else from the
/// configuration, such as <c>Consul:Address</c>. The token is read for each request, and the TLS files for each connection, so they can
/// change while the application runs.
/// </summary>
public sealed class ConsulAgentOptions
{
    /// <summary>
    /// <c>host:port</c>, <c>http://…</c>, <c>https://…</c> or <c>unix:///path</c> (<c>CONSUL_HTTP_ADDR</c>). The default is
    /// <c>127.0.0.1:8500</c>.
    /// </summary>
    public string? Address { get; set; }

    /// <summary>The ACL token's secret ID (<c>CONSUL_HTTP_TOKEN</c>).</summary>
    public string? Token { get; set; }

    /// <summary>
    /// A file that contains the token (<c>CONSUL_HTTP_TOKEN_FILE</c>). Properties take precedence over variables, then the file over the
    /// token.
    /// </summary>
    public string? TokenFile { get; set; }

    /// <summary><c>user:password</c> for HTTP basic authentication (<c>CONSUL_HTTP_AUTH</c>).</summary>
    public string? BasicAuth { get; set; }

    /// <summary>Whether to use TLS even if the address has no scheme, or <c>http</c> (<c>CONSUL_HTTP_SSL</c>).</summary>
    public bool? UseTls { get; set; }

    /// <summary>Whether the agent's certificate is verified (<c>CONSUL_HTTP_SSL_VERIFY</c>). The default is true.</summary>
    public bool? VerifyCertificate { get; set; }

    /// <summary>A PEM file with the CA certificates to trust instead of the system's (<c>CONSUL_CACERT</c>).</summary>
    public string? CaFile { get; set; }

    /// <summary>A directory of such files, which is used if there is no <see cref="CaFile"/> (<c>CONSUL_CAPATH</c>).</summary>
    public string? CaPath { get; set; }

    /// <summary>A PEM file with the client certificate and its intermediates (<c>CONSUL_CLIENT_CERT</c>).</summary>
    public string? ClientCertificateFile { get; set; }

    /// <summary>A PEM file with the client certificate's private key (<c>CONSUL_CLIENT_KEY</c>).</summary>
    public string? ClientKeyFile { get; set; }

    /// <summary>The name to verify in the agent's certificate, instead of the address's host (<c>CONSUL_TLS_SERVER_NAME</c>).</summary>
    public string? TlsServerName { get; set; }

    /// <summary>
    /// How long to wait for a response, and for a stream's first result. Also limits the retries of a write. The default is 30 seconds.
    /// </summary>
    public TimeSpan Timeout
    {
        get => ExplicitTimeout ?? TimeSpan.FromSeconds(30);
        set => ExplicitTimeout = value;
    }

    /// <summary>Null if the application has not set <see cref="Timeout"/>, so that the configuration may.</summary>
    internal TimeSpan? ExplicitTimeout { get; private set; }
}
