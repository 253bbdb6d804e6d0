using System.Text.Json;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary>The flags that describe an auth method.</summary>
internal sealed class AuthMethodFlags
{
    private const string KubernetesType = "kubernetes";

    private readonly Flag<string> _displayName;
    private readonly Flag<string> _description;
    private readonly Flag<long> _maxTokenTtl;
    private readonly Flag<string> _tokenLocality;
    private readonly Flag<string> _config;
    private readonly Flag<string> _host;
    private readonly Flag<string> _ca;
    private readonly Flag<string> _accountToken;

    public AuthMethodFlags(FlagSet flags)
    {
        _displayName = flags.String("display-name", "Name to display in the web UI. Defaults to the auth method's name.");
        _description = flags.String("description", "A note on what the auth method is for.");
        _maxTokenTtl = flags.Duration("max-token-ttl", "Lifetime of tokens created by login, such as `8h`. Unlimited by default.");
        _tokenLocality = flags.String(
            "token-locality",
            "Whether tokens created by login are valid in this datacenter or in all datacenters: `local|global`. Defaults to local.");
        _config = flags.String(
            "config", "The auth method's configuration as JSON. Use @FILE to read a file, or - to read standard input.");
        _host = flags.String("kubernetes-host", "The URL at which the servers reach the Kubernetes API. Required for -type=kubernetes.");
        _ca = flags.String(
            "kubernetes-ca-cert",
            "PEM-encoded CA certificate of the Kubernetes API server. Use @FILE to read a file. Required for -type=kubernetes.");
        _accountToken = flags.String(
            "kubernetes-service-account-jwt",
            "Service account JWT that the servers use to access the TokenReview API. Required for -type=kubernetes.");
    }

    /// <summary>Applies the specified flags to an auth method.</summary>
    /// <param name="present">The existing auth method, or the defaults for a new one.</param>
    /// <param name="isWhole">Whether the flags must specify all required fields.</param>
    /// <returns>The updated auth method, or null and an error message.</returns>
    public async Task<(AclAuthMethod? Method, string Error)> ApplyAsync(AclAuthMethod present, bool isWhole, CommandContext context)
    {
        AclAuthMethod method = present with
        {
            DisplayName = GetValueOrDefault(_displayName, present.DisplayName),
            Description = GetValueOrDefault(_description, present.Description),
            MaxTokenTtlNs = _maxTokenTtl.Value > 0 ? _maxTokenTtl.Value : present.MaxTokenTtlNs,
            TokenLocality = GetValueOrDefault(_tokenLocality, present.TokenLocality),
        };
        bool hasConfig = _config.Value.Length > 0;
        if (hasConfig && (_host.Value + _ca.Value + _accountToken.Value).Length > 0)
            return (null, "Cannot use command line arguments with '-config' flag");
        if (hasConfig)
        {
            (FreeMap? config, string error) = await ReadConfigAsync(context);
            return config is null ? (null, error) : (method with { Config = config }, "");
        }

        if (method.Type != KubernetesType) return (method, "");
        if (isWhole && Missing() is { } missing) return (null, $"Missing required '{missing}' flag");
        return await ApplyKubernetesAsync(method, context);
    }

    private static string GetValueOrDefault(Flag<string> flag, string present) => flag.Value.Length > 0 ? flag.Value : present;

    private string? Missing() =>
        Array.Find([_host, _ca, _accountToken], static flag => flag.Value.Length == 0) is { } flag ? "-" + flag.Name : null;

    private async Task<(FreeMap? Config, string Error)> ReadConfigAsync(CommandContext context)
    {
        (ReadOnlyMemory<byte> data, string? unread) = await TextInput.ReadArgumentAsync(_config.Value, context);
        if (unread is not null) return (null, $"Error loading configuration file: {unread}");
        if (!JsonInput.TryParseWhole(data, out JsonElement root, out string error))
            return (null, $"Error parsing JSON configuration file: {error}");
        return root.ValueKind == JsonValueKind.Object
            ? (JsonFreeMap.Read(root), "")
            : (null, $"Error parsing JSON configuration file: json: cannot unmarshal {JsonFields.KindName(root)} "
                + "into Go value of type map[string]interface {}");
    }

    private async Task<(AclAuthMethod? Method, string Error)> ApplyKubernetesAsync(AclAuthMethod method, CommandContext context)
    {
        string authority = _ca.Value;
        if (authority.Length > 0)
        {
            (authority, string? unread) = await TextInput.ReadStringAsync(authority, context);
            if (unread is not null) return (null, $"Invalid '-kubernetes-ca-cert' value: {unread}");
            if (authority.Length == 0) return (null, "Kubernetes CA Cert is empty");
        }

        var settings = new Dictionary<string, object?>(StringComparer.Ordinal);
        foreach ((string key, object? value) in method.Config?.Pairs ?? SortedMap<object?>.Empty) settings[key] = value;
        if (_host.Value.Length > 0) settings["Host"] = _host.Value;
        if (authority.Length > 0) settings["CACert"] = authority;
        if (_accountToken.Value.Length > 0) settings["ServiceAccountJWT"] = _accountToken.Value;
        return (method with { Config = new FreeMap(settings) }, "");
    }
}
