using System.Globalization;
using System.Text;

namespace Consul.Fast.Extensions;

/// <summary>The effective settings of one request: the options, completed from the environment and the configuration.</summary>
internal sealed class AgentSettings
{
    private const string UnixScheme = "unix://";
    private const string AddressForms = "host:port, an HTTP or HTTPS URL, or unix:///path";
    private const string TimeoutRange = "positive and at most one day, such as 00:00:30";
    private const string NoFlag = "it is neither true nor false";

    private readonly string? _token;
    private readonly string? _tokenFile;

    /// <exception cref="InvalidOperationException">
    /// An option or variable is invalid. An invalid setting only causes a warning, because the section may be the application's own.
    /// </exception>
    public AgentSettings(ConsulAgentOptions options, AgentVariables variables)
    {
        // The section's credentials must reach neither another agent than it names, nor that agent without the intended TLS.
        const string WholeSection = ", so the rest of its section is ignored too";
        bool usesSection = true;
        if (GetOverride(options.Address, "CONSUL_HTTP_ADDR") is null)
            usesSection = IsUsable(nameof(options.Address), IsAddress, $"it is not {AddressForms}{WholeSection}");
        if (options.UseTls is null && variables.GetVariable("CONSUL_HTTP_SSL") is null)
            usesSection &= IsUsable(nameof(options.UseTls), IsFlag, NoFlag + WholeSection);

        Timeout = options.ExplicitTimeout
            ?? ParseTimeout(GetUsable(nameof(options.Timeout), static text => ParseTimeout(text) is not null, $"it must be {TimeoutRange}"))
            ?? options.Timeout;
        if (!IsTimeout(Timeout)) throw new InvalidOperationException($"ConsulAgentOptions.Timeout must be {TimeoutRange}.");
        (string? Token, string? File)[] credentials =
        [
            (options.Token, options.TokenFile),
            (variables.GetVariable("CONSUL_HTTP_TOKEN"), variables.GetVariable("CONSUL_HTTP_TOKEN_FILE")),
            (GetSetting(nameof(options.Token)), GetSetting(nameof(options.TokenFile))),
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
        {
            const string Advice = "both the client certificate (CONSUL_CLIENT_CERT) and its key (CONSUL_CLIENT_KEY)";
            string name = ClientKeyFile is null ? nameof(options.ClientCertificateFile) : nameof(options.ClientKeyFile);
            if (GetSetting(name) != (ClientCertificateFile ?? ClientKeyFile)) throw new InvalidOperationException($"Set {Advice}.");
            variables.ReportIgnored(name, $"set {Advice}");
            ClientCertificateFile = ClientKeyFile = null;
        }

        string address = GetText(options.Address, nameof(options.Address), "CONSUL_HTTP_ADDR") ?? "127.0.0.1:8500";
        if (address.StartsWith(UnixScheme, StringComparison.Ordinal)) (SocketPath, address) = (address[UnixScheme.Length..], "localhost");

        // The message omits the address, which might contain a token.
        Address = ParseAddress(address, GetFlag(options.UseTls, nameof(options.UseTls), "CONSUL_HTTP_SSL") ?? false)
            ?? throw new InvalidOperationException($"The agent's address (CONSUL_HTTP_ADDR) must be {AddressForms}.");

        string? GetOverride(string? option, string variable) => string.IsNullOrEmpty(option) ? variables.GetVariable(variable) : option;

        string? GetSetting(string name) => usesSection ? variables.GetSetting(name) : null;

        string? GetText(string? option, string name, string variable) => GetOverride(option, variable) ?? GetSetting(name);

        bool? GetFlag(bool? option, string name, string variable) => option ?? (variables.GetVariable(variable) is { } text
            ? ParseFlag(text) ?? throw new InvalidOperationException($"{variable} must be true or false.")
            : ParseFlag(GetUsable(name, IsFlag, NoFlag)));

        string? GetUsable(string name, Func<string, bool> isValid, string why) => IsUsable(name, isValid, why) ? GetSetting(name) : null;

        bool IsUsable(string name, Func<string, bool> isValid, string why)
        {
            if (GetSetting(name) is not { } text || isValid(text)) return true;
            variables.ReportIgnored(name, why);
            return false;
        }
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

    private static bool IsTimeout(TimeSpan timeout) => timeout > TimeSpan.Zero && timeout <= TimeSpan.FromDays(1);

    private static TimeSpan? ParseTimeout(string? text) =>
        TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out TimeSpan timeout) && IsTimeout(timeout) ? timeout : null;

    private static bool IsFlag(string text) => ParseFlag(text) is not null;

    private static bool? ParseFlag(string? text) => text?.ToUpperInvariant() switch
    {
        "1" or "T" or "TRUE" => true,
        "0" or "F" or "FALSE" => false,
        _ => null,
    };

    private static bool IsAddress(string text) =>
        text.StartsWith(UnixScheme, StringComparison.Ordinal) || ParseAddress(text, usesTls: false) is not null;

    private static Uri? ParseAddress(string address, bool usesTls)
    {
        if (!address.Contains("://", StringComparison.Ordinal)) address = $"http://{address}";
        if (usesTls && address.StartsWith("http:", StringComparison.OrdinalIgnoreCase)) address = address.Insert("http".Length, "s");
        return Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) && uri is { Scheme: "http" or "https", UserInfo: "", Query: "" }
            ? uri : null;
    }
}
