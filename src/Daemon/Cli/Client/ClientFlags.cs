using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>The optional shared flags that a command accepts in addition to the connection flags.</summary>
[Flags]
internal enum ClientFlagSets
{
    Client = 0,
    /// <summary><c>-datacenter</c> and <c>-stale</c>.</summary>
    Server = 1,
    Namespace = 2,
}

/// <summary>The flags common to all commands that use the HTTP API. A flag overrides its environment variable.</summary>
internal sealed class ClientFlags
{
    /// <summary>The variable in which <c>env.sh</c> lists the addresses of all servers, separated by spaces.</summary>
    public const string ServersVariable = "CONSUL_HTTP_SERVERS";

    /// <summary>The name that those servers must have in their certificates, because a client agent can claim an address.</summary>
    public const string ServersNameVariable = "CONSUL_HTTP_SERVERS_NAME";

    private const string SslVariable = "CONSUL_HTTP_SSL";
    private const string CaFileVariable = "CONSUL_CACERT";
    private const string CaPathVariable = "CONSUL_CAPATH";

    private readonly Flag<string> _address;
    private readonly Flag<string> _token;
    private readonly Flag<string> _tokenFile;
    private readonly Flag<string> _caFile;
    private readonly Flag<string> _caPath;
    private readonly Flag<string> _clientCert;
    private readonly Flag<string> _clientKey;
    private readonly Flag<string> _tlsServerName;
    private readonly Flag<string>? _datacenter;
    private readonly Flag<bool>? _stale;
    private readonly Flag<string>? _namespace;

    public ClientFlags(FlagSet flags, ClientFlagSets sets)
    {
        _address = Shared("http-addr", "The `address` of the agent's API, as HOST:PORT. "
            + "Overrides CONSUL_HTTP_ADDR. The default is http://127.0.0.1:8500. Use https:// for TLS and unix:// for a Unix socket.");
        _token = Shared("token", "The secret ID of your ACL token. Overrides CONSUL_HTTP_TOKEN and CONSUL_HTTP_TOKEN_FILE.");
        _tokenFile = Shared("token-file", "Reads the secret ID from this file. Overrides CONSUL_HTTP_TOKEN_FILE.");
        _caFile = Shared("ca-file", "Verifies the agent against the CAs in this PEM file. Overrides CONSUL_CACERT.");
        _caPath = Shared("ca-path", "Verifies the agent against the CAs in this directory. Overrides CONSUL_CAPATH.");
        _clientCert = Shared("client-cert", "Presents the certificate in this PEM file to the agent. Overrides CONSUL_CLIENT_CERT.");
        _clientKey = Shared("client-key", "Path to the client certificate's private key. Overrides CONSUL_CLIENT_KEY.");
        _tlsServerName = Shared("tls-server-name", "Server name for SNI and certificate verification. Overrides CONSUL_TLS_SERVER_NAME.");
        if (sets.HasFlag(ClientFlagSets.Server))
        {
            _datacenter = Shared("datacenter", "Sends the request to this datacenter instead of the agent's.");
            _stale = flags.Bool("stale", "Lets any server respond, even without a leader. The result may be outdated.", shared: true);
        }

        if (sets.HasFlag(ClientFlagSets.Namespace))
        {
            _namespace = flags.String("namespace", "The namespace to query (Consul Enterprise only). Overrides CONSUL_NAMESPACE.");
        }

        Flag<string> Shared(string name, string usage) => flags.String(name, usage, shared: true);
    }

    public bool Stale => _stale?.Value ?? false;

    /// <summary>The datacenter to query, or empty for the agent's datacenter.</summary>
    public string Datacenter => _datacenter?.Value ?? "";

    /// <summary>The given flags that another command needs to reach the same agent. Omits <c>-token</c>, which is a secret.</summary>
    public IEnumerable<(string Name, string Value)> ConnectionFlags =>
        new[] { _address, _caFile, _caPath, _clientCert, _clientKey, _tlsServerName, _tokenFile }
            .Where(static flag => flag.Value.Length > 0).Select(static flag => (flag.Name, flag.Value));

    /// <summary>Returns the other servers, if the address is one that the environment lists and no flag has selected.</summary>
    public string[] GetOtherServers(CommandContext context)
    {
        string[] servers = ListServers(context);
        string address = Pick(_address, "CONSUL_HTTP_ADDR", context);
        return _address.Value.Length == 0 && servers.Contains(address) ? [.. servers.Except([address])] : [];
    }

    /// <summary>Returns whether a flag or variable replaces the system's CAs.</summary>
    public bool HasCa(CommandContext context) =>
        Pick(_caFile, CaFileVariable, context).Length > 0 || Pick(_caPath, CaPathVariable, context).Length > 0;

    /// <summary>Merges the flags and environment variables into client settings.</summary>
    public ClientSettings Resolve(CommandContext context) => new()
    {
        Address = Pick(_address, "CONSUL_HTTP_ADDR", context) is { Length: > 0 } address ? address : "127.0.0.1:8500",
        AddressHint = GetOtherServers(context) is [string other, ..] ? $" (check that the server is running, or pass -http-addr={other})"
            : " (check that the agent is running, or set its address with -http-addr or CONSUL_HTTP_ADDR)",
        Ssl = !FlagParsers.MeansFalse(context.Environment(SslVariable)?.Trim() ?? "") && (ReadProtection(SslVariable, context) ?? false),
        SslVerify = ReadProtection("CONSUL_HTTP_SSL_VERIFY", context) ?? true,
        Token = Pick(_token, "CONSUL_HTTP_TOKEN", context),
        // A token file takes precedence over a token, but a flag takes precedence over the environment.
        TokenFile = _token.Value.Length > 0 ? _tokenFile.Value : Pick(_tokenFile, "CONSUL_HTTP_TOKEN_FILE", context),
        BasicAuth = context.Environment("CONSUL_HTTP_AUTH") ?? "",
        CaFile = Pick(_caFile, CaFileVariable, context),
        CaPath = Pick(_caPath, CaPathVariable, context),
        ClientCert = Pick(_clientCert, "CONSUL_CLIENT_CERT", context),
        ClientKey = Pick(_clientKey, "CONSUL_CLIENT_KEY", context),
        TlsServerName = Pick(_tlsServerName, "CONSUL_TLS_SERVER_NAME", context) is { Length: > 0 } name ? name : GetServersName(context),
        Datacenter = Datacenter,
        Partition = context.Environment("CONSUL_PARTITION") ?? "",
        Namespace = _namespace is null ? "" : Pick(_namespace, "CONSUL_NAMESPACE", context),
    };

    private string GetServersName(CommandContext context) =>
        ListServers(context).Contains(Pick(_address, "CONSUL_HTTP_ADDR", context)) ? context.Environment(ServersNameVariable) ?? "" : "";

    private static string[] ListServers(CommandContext context) =>
        (context.Environment(ServersVariable) ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>
    /// Returns the flag value, falling back to the environment. An empty flag counts as unset, since scripts pass one when they have no
    /// value.
    /// </summary>
    private static string Pick(Flag<string> flag, string variable, CommandContext context) =>
        flag.Value.Length > 0 ? flag.Value : context.Environment(variable) ?? "";

    /// <summary>Reads a variable that switches a protection; null if it is unset. An invalid value must not expose the token.</summary>
    private static bool? ReadProtection(string variable, CommandContext context)
    {
        string? text = context.Environment(variable);
        if (string.IsNullOrEmpty(text)) return null;
        if (FlagParsers.TryParseBool(text, out bool value)) return value;
        context.Error.WriteLine($"Warning: {variable} is neither true nor false, so it counts as true");
        return true;
    }
}
