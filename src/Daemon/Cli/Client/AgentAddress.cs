using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>
/// Where the agent is, as the user wrote it: a host and a port, or a Unix socket. Nothing is refused before it is dialled.
/// </summary>
/// <param name="Scheme"><c>http</c> or <c>https</c>.</param>
/// <param name="SocketPath">Null for TCP.</param>
internal sealed record AgentAddress(string Scheme, string Authority, string? SocketPath)
{
    /// <summary>Stands for an authority that no URI can have.</summary>
    private const string Placeholder = "consul.invalid";

    /// <summary>What may stand unescaped in a host.</summary>
    private const string HostCharacters = "-_.~!$&'()*+,;=:[]<>\"";

    /// <summary>The scheme for the HTTP client: <c>http</c> also inside TLS that it does not make itself.</summary>
    public string InnerScheme { get; init; } = Scheme;

    /// <summary>The path before <c>/v1/</c>, for an agent behind a reverse proxy. Only an address with a scheme has one.</summary>
    public string Prefix { get; private init; } = "";

    /// <summary>False with the text of the fault for an unknown scheme.</summary>
    public static bool TryRead(ClientSettings settings, out AgentAddress address, out string error)
    {
        string[] parts = settings.Address.Split("://", 2);
        string scheme = parts.Length == 2 ? parts[0] : "http";
        error = scheme is "http" or "https" or "unix" ? "" : $"Unknown protocol scheme: {scheme}";
        // An address with http does not undo an explicit setting for TLS.
        string used = scheme == "https" || (settings.Ssl && scheme == "http") ? "https" : "http";
        address = scheme == "unix"
            ? new AgentAddress(used, "unix.sock", parts[^1])
            : new AgentAddress(used, parts[^1].TrimEnd('/'), null);
        if (parts.Length == 2 && address.Authority.IndexOf('/', StringComparison.Ordinal) is > 0 and int slash)
            address = address with { Authority = address.Authority[..slash], Prefix = QueryText.EscapePath(address.Authority[slash..]) };
        return error.Length == 0;
    }

    /// <summary>The URI as errors show it.</summary>
    public string Show(string target) => $"{Scheme}://{Escaped()}{target}";

    /// <summary>The URI to send to. Paths may hold dot segments and doubled slashes and stay as they are written.</summary>
    public Uri UriOf(string target)
    {
        target = Prefix + target;
        var options = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        // These would end the authority, and the rest of it be taken for something else.
        bool whole = Authority.AsSpan().IndexOfAny("/?#@\\") < 0;
        if (!whole || !Uri.TryCreate($"{Scheme}://{Authority}{target}", options, out Uri? uri) || uri.Host.Length == 0)
        {
            return new Uri($"{InnerScheme}://{Placeholder}{target}", options);
        }

        // The port of the outer scheme stays.
        return InnerScheme == Scheme ? uri : new Uri($"{InnerScheme}://{uri.Host}:{uri.Port}{target}", options);
    }

    /// <summary>
    /// The host and port behind a URI made here: that of a proxy stays, a placeholder becomes what the user wrote. The port is a
    /// text because it may be none.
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
