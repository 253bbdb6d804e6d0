using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>
/// The agent address as the user entered it: a host and port, or a Unix socket. An invalid address is not rejected until it is dialed.
/// </summary>
/// <param name="Scheme"><c>http</c> or <c>https</c>.</param>
/// <param name="SocketPath">Null for TCP.</param>
internal sealed record AgentAddress(string Scheme, string Authority, string? SocketPath)
{
    /// <summary>Substitutes for a host and port that are not valid in a URI.</summary>
    private const string Placeholder = "consul.invalid";

    /// <summary>The punctuation that may appear unescaped in a host.</summary>
    private const string HostCharacters = "-_.~!$&'()*+,;=:[]<>\"";

    /// <summary>
    /// The scheme passed to the HTTP client. It is <c>http</c> if the TLS handshake is performed outside the HTTP client.
    /// </summary>
    public string InnerScheme { get; init; } = Scheme;

    /// <summary>
    /// The path prefix before <c>/v1/</c>, for an agent behind a reverse proxy. Only recognized in an address with a scheme.
    /// </summary>
    public string Prefix { get; private init; } = "";

    /// <summary>Parses the address. Returns false and an error message if the scheme is unknown, or if it contains a password.</summary>
    public static bool TryRead(ClientSettings settings, out AgentAddress address, out string error)
    {
        string[] parts = settings.Address.Split("://", 2);
        string scheme = parts.Length == 2 ? parts[0] : "http";
        error = scheme is "http" or "https" or "unix" ? "" : $"Unknown protocol scheme: {scheme}";
        // An http:// address does not override an explicit TLS setting.
        string used = scheme == "https" || (settings.Ssl && scheme == "http") ? "https" : "http";
        address = scheme == "unix"
            ? new AgentAddress(used, "unix.sock", parts[^1])
            : new AgentAddress(used, parts[^1].TrimEnd('/'), null);
        if (parts.Length == 2 && address.Authority.IndexOf('/', StringComparison.Ordinal) is > 0 and int slash)
            address = address with { Authority = address.Authority[..slash], Prefix = QueryText.EscapePath(address.Authority[slash..]) };
        // The error of a dial would repeat the password.
        if (address.Authority.Split('@') is [var user, _, ..] && user.Contains(':', StringComparison.Ordinal))
            error = "The agent's address must not contain a password; use CONSUL_HTTP_AUTH";
        return error.Length == 0;
    }

    /// <summary>Formats the URI for error messages.</summary>
    public string Show(string target) => $"{Scheme}://{Escaped()}{target}";

    /// <summary>Builds the request URI. The path is not normalized, so dot segments and double slashes are preserved.</summary>
    public Uri GetUri(string target)
    {
        target = Prefix + target;
        var options = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        // These characters would terminate the URI authority, and the remainder would be misinterpreted.
        bool whole = Authority.AsSpan().IndexOfAny("/?#@\\") < 0;
        if (!whole || !Uri.TryCreate($"{Scheme}://{Authority}{target}", options, out Uri? uri) || uri.Host.Length == 0)
        {
            return new Uri($"{InnerScheme}://{Placeholder}{target}", options);
        }

        // Keep the port that the outer scheme implies.
        return InnerScheme == Scheme ? uri : new Uri($"{InnerScheme}://{uri.Host}:{uri.Port}{target}", options);
    }

    /// <summary>
    /// Returns the host and port to dial. The placeholder is mapped back to the user's input; other hosts, such as a proxy, are unchanged.
    /// The port is a string because it may be invalid.
    /// </summary>
    public (string Host, string Port) Dialled(string host, int port)
    {
        if (host != Placeholder) return (host.Trim('[', ']'), port.ToString(CultureInfo.InvariantCulture));
        int colon = Authority.LastIndexOf(':');
        bool hasPort = colon > Authority.LastIndexOf(']') && !Authority.AsSpan(colon + 1).ContainsAnyExceptInRange('0', '9');
        string written = hasPort ? Authority[(colon + 1)..] : "";
        return ((hasPort ? Authority[..colon] : Authority).Trim('[', ']'), written.Length > 0 ? written : Scheme == "https" ? "443" : "80");
    }

    private string Escaped()
    {
        var text = new StringBuilder(Authority.Length);
        foreach (byte unit in Encoding.UTF8.GetBytes(Authority))
        {
            char c = (char)unit;
            if (char.IsAsciiLetterOrDigit(c) || HostCharacters.Contains(c, StringComparison.Ordinal)) text.Append(c);
            else text.Append('%').Append(unit.ToString("X2", CultureInfo.InvariantCulture));
        }

        return text.ToString();
    }
}
