using System.Globalization;
using System.Text;

namespace Consul.Fast.Extensions;

/// <summary>The effective settings of one request: the options, completed from the environment and the configuration.</summary>
internal sealed class AgentSettings
{
    private const string UnixScheme = "unix://";

    private readonly string? _token;
    private readonly string? _tokenFile;

    /// <exception cref="InvalidOperationException">A setting is invalid.</exception>
    public AgentSettings(ConsulAgentOptions options, AgentVariables variables)
    {
        Timeout = options.Timeout;
        if (options.ExplicitTimeout is null && variables.GetSetting(nameof(options.Timeout)) is { } text)
            Timeout = TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out TimeSpan configured) ? configured : TimeSpan.Zero;
        if (Timeout <= TimeSpan.Zero || Timeout > TimeSpan.FromDays(1))
            throw new InvalidOperationException("ConsulAgentOptions.Timeout must be positive and at most one day, such as 00:00:30.");
        (string? Token, string? File)[] credentials =
        [
            (options.Token, options.TokenFile),
            (variables.GetVariable("CONSUL_HTTP_TOKEN"), variables.GetVariable("CONSUL_HTTP_TOKEN_FILE")),
            (variables.GetSetting(nameof(options.Token)), variables.GetSetting(nameof(options.TokenFile))),
        ];
        (_token, _tokenFile) = Array.Find(credentials, static each => !string.IsNullOrEmpty(each.Token + each.File));
        if (GetText(options.BasicAuth, nameof(options.BasicAuth), "CONSUL_HTTP_AUTH") is { } login)
            BasicAuth = Convert.ToBase64String(Encoding.UTF8.GetBytes(login.Contains(':') ? login : login + ":"));
        VerifiesCertificate = GetFlag(options.VerifyCertificate, nameof(options.VerifyCertificate), "CONSUL_HTTP_SSL_VERIFY") ?? true;
        CaPath = GetText(options.CaPath, nameof(options.CaPath), "CONSUL_CAPATH");
        CaFile = GetText(options.CaFile, nameof(options.CaFile), "CONSUL_CACERT");
        ClientCertificateFile = GetText(options.ClientCertificateFile, nameof(options.ClientCertificateFile), "CONSUL_CLIENT_CERT");
        ClientKeyFile = GetText(options.ClientKeyFile, nameof(options.ClientKeyFile), "CONSUL_CLIENT_KEY");
        TlsServerName = GetText(options.TlsServerName, nameof(options.TlsServerName), "CONSUL_TLS_SERVER_NAME");
        if (ClientCertificateFile is null != ClientKeyFile is null)
            throw new InvalidOperationException("Set both the client certificate (CONSUL_CLIENT_CERT) and its key (CONSUL_CLIENT_KEY).");

        string address = GetText(options.Address, nameof(options.Address), "CONSUL_HTTP_ADDR") ?? "127.0.0.1:8500";
        if (address.StartsWith(UnixScheme, StringComparison.Ordinal)) (SocketPath, address) = (address[UnixScheme.Length..], "localhost");
        bool usesTls = GetFlag(options.UseTls, nameof(options.UseTls), "CONSUL_HTTP_SSL") ?? false;
        if (!address.Contains("://", StringComparison.Ordinal)) address = $"http://{address}";
        if (usesTls && address.StartsWith("http:", StringComparison.OrdinalIgnoreCase)) address = address.Insert("http".Length, "s");
        Address = ParseAddress(address);

        string? GetText(string? option, string name, string variable) =>
            !string.IsNullOrEmpty(option) ? option : variables.GetVariable(variable) ?? variables.GetSetting(name);

        bool? GetFlag(bool? option, string name, string variable) => option ?? GetText(null, name, variable)?.ToUpperInvariant() switch
        {
            null => null,
            "1" or "T" or "TRUE" => true,
            "0" or "F" or "FALSE" => false,
            _ => throw new InvalidOperationException($"{variable} must be true or false, as must Consul:{name}."),
        };
    }

    public Uri Address { get; }

    /// <summary>The Unix socket to connect to instead of the host of <see cref="Address"/>.</summary>
    public string? SocketPath { get; }

    public bool UsesTls => Address.Scheme == Uri.UriSchemeHttps;

    /// <summary>The credentials, in Base64.</summary>
    public string? BasicAuth { get; }

    public bool VerifiesCertificate { get; }

    public string? CaFile { get; }

    public string? CaPath { get; }

    public string? ClientCertificateFile { get; }

    public string? ClientKeyFile { get; }

    public string? TlsServerName { get; }

    public TimeSpan Timeout { get; }

    public bool HasToken => !string.IsNullOrEmpty(_token + _tokenFile);

    /// <summary>Returns the current token, or null for the agent's default token.</summary>
    /// <exception cref="ConsulAgentException">The token is malformed, or its file cannot be read.</exception>
    public string? ReadToken()
    {
        string? token = (string.IsNullOrEmpty(_tokenFile) ? _token : ReadTokenFile(_tokenFile))?.Trim();
        if (string.IsNullOrEmpty(token)) return null;
        // HttpClient would quote an invalid header value in its exception.
        return token.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? throw new ConsulAgentException("The ACL token contains a line break or another character that is not printable ASCII.")
            : token;
    }

    /// <summary>The agent's address, for messages.</summary>
    public override string ToString() => SocketPath is null ? Address.AbsoluteUri.TrimEnd('/') : UnixScheme + SocketPath;

    private static string ReadTokenFile(string path)
    {
        try
        {
            // A file is empty while it is rewritten. Without a token, reads would succeed with results that the ACLs have emptied.
            string text = File.ReadAllText(path);
            return string.IsNullOrWhiteSpace(text) ? throw new ConsulAgentException($"The token file {path} is empty.") : text;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new ConsulAgentException($"The token file cannot be read: {ex.Message}", innerException: ex);
        }
    }

    private static Uri ParseAddress(string address)
    {
        // The message omits the address, which might contain a token.
        return Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) && uri is { Scheme: "http" or "https", UserInfo: "", Query: "" }
            ? uri
            : throw new InvalidOperationException(
                "The agent's address (CONSUL_HTTP_ADDR or Consul:Address) must be host:port, an HTTP or HTTPS URL, or unix:///path.");
    }
}
