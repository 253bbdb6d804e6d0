using Consul.Fast.Daemon.Config.Build;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.JoinTokens;

/// <summary>The settings that <c>acl.join_token</c> implies, and those that conflict with it.</summary>
internal static class JoinTokenSettings
{
    /// <summary>The prefix matters: 0.6.0 exits on an unknown ACL variable, so a rollback cannot start an unprotected agent.</summary>
    public const string Key = "acl.join_token";

    public const string Variable = EnvironmentSource.Prefix + "ACL_JOIN_TOKEN";

    /// <summary>Other empty values count as unset. This one follows a failed lookup of the secret, and would turn ACLs off.</summary>
    public const string EmptyError = $"{Key} is empty. Supply the token, or remove the setting";

    private static readonly string[] s_suppliedKeys = ["ca_file", "ca_path", "cert_file", "key_file", "auto_renew.issuer_file", "encrypt"];

    /// <summary>Returns the file in which an agent stores what it has obtained with its token.</summary>
    public static string GetStatePath(AgentConfig config) => Path.Combine(config.Node.DataDir, "join.json");

    /// <summary>Returns the token, or null if the agent has none.</summary>
    /// <exception cref="ConfigException">The token is damaged.</exception>
    public static JoinToken? Read(ConfigReader reader) => reader.Has(Key) ? JoinTokenText.Parse(reader.Text(Key), Key) : null;

    /// <summary>Returns the implied settings, which every other source overrides. Returns null if the agent has no token.</summary>
    /// <param name="layers">All other sources.</param>
    /// <exception cref="ConfigException">The token is empty or damaged, or conflicts with a setting.</exception>
    public static ConfigLayer? CreateLayer(List<ConfigLayer> layers, ConfigEnvironment environment, bool devMode)
    {
        SchemaNode[] path = SchemaNode.Root.PathTo(Key);
        bool hasVariable = environment.Variables.Keys.Any(static name =>
            name.Replace(VariableNames.Separator, "_", StringComparison.Ordinal) is Variable or Variable + VariableNames.FileSuffix);
        if (!hasVariable && !layers.Exists(layer => layer.Values.At(path) is not null)) return null;

        var reader = new ConfigReader(SourceMerger.Merge(layers), environment, devMode);
        JoinToken token = Read(reader) ?? throw new ConfigException(EmptyError);
        if (FindConflict(token, reader) is { } conflict) throw new ConfigException(conflict);
        var values = new ConfigObject();
        foreach ((string key, object? value) in ListImplied(token, reader)) values.SetAt(SchemaNode.Root.PathTo(key), value);
        return new ConfigLayer(ConfigLayerKind.Servers, "the join token", values);
    }

    /// <summary>A later server token forms a cluster only from a snapshot, because empty servers may only be cut off.</summary>
    public static AgentConfig LimitBootstrap(AgentConfig config) =>
        config is { Acl.JoinToken.ManagementSecret: "", Server.Restore: "" }
            ? config with { Server = config.Server with { Bootstrap = false, BootstrapExpect = 0 } } : config;

    /// <summary>Returns why an agent that has a token, or has had one, must not start, or null.</summary>
    public static string? FindStartError(AgentConfig config)
    {
        if (config.Acl.JoinToken is null)
        {
            return !config.Node.DevMode && FindMissingProtection(config) is not null && File.Exists(GetStatePath(config))
                ? $"data_dir {GoText.Quote(config.Node.DataDir)} belongs to a secured cluster, and the agent would run without its "
                    + $"protections. Set {Key} again"
                : null;
        }

        if (FindMissingProtection(config) is { } required) return $"{Key} requires {required}";
        if (config.AutoRenew is null) return $"{Key} requires auto_renew.enabled = true";
        if (config.Gossip.DisableKeyringFile) return $"{Key} requires disable_keyring_file = false";
        if (config.Server.Enabled || config.Join.RetryLan.Count + config.Join.StartLan.Count > 0) return null;
        return $"{Key} requires the address of a server in retry_join";
    }

    private static string? FindMissingProtection(AgentConfig config) => config switch
    {
        { Acl.Enabled: false } => "acl.enabled = true",
        { Acl.DefaultPolicy: not "deny" } => "acl.default_policy = \"deny\"",
        { Server.Enabled: true, Tls: { VerifyIncoming: false, VerifyIncomingRpc: false } } => "verify_incoming_rpc = true",
        { Tls.VerifyServerHostname: false } => "verify_server_hostname = true",
        { Gossip.EncryptVerifyIncoming: false } => "encrypt_verify_incoming = true",
        { Gossip.EncryptVerifyOutgoing: false } => "encrypt_verify_outgoing = true",
        _ => null,
    };

    private static string? FindConflict(JoinToken token, ConfigReader reader)
    {
        if (reader.IsDevMode) return $"{Key} cannot be used in dev mode, which has no data directory";
        if (token.IsForServer && !reader.Flag("server"))
            return $"{Key} is a server token, which controls the cluster, but this agent is not a server. Give it a client token";
        if (!token.IsForServer && reader.Flag("server"))
            return $"{Key} is a client token, but this agent is a server. Give it the server token";
        if (Array.Find(["auto_config.enabled", "auto_encrypt.tls"], reader.Flag) is { } method)
            return $"{Key} cannot be combined with {method}";
        if (Array.Find(s_suppliedKeys, reader.Has) is { } supplied) return $"{Key} cannot be combined with {supplied}, which it supplies";
        if (reader.Text("domain").TrimEnd('.') != RoleNames.Domain)
            return $"{Key} cannot be combined with another domain, which certificates would need too. Set alt_domain instead";
        string[] datacenterKeys = token.IsForServer ? ["datacenter", "primary_datacenter", "acl_datacenter"] : ["datacenter"];
        return Array.Find(datacenterKeys, IsOther) is { } key
            ? $"{Key} is for datacenter {GoText.Quote(token.Datacenter)}, but {key} is {GoText.Quote(reader.Text(key))}" : null;

        bool IsOther(string key) => reader.Has(key) && !reader.Text(key).Equals(token.Datacenter, StringComparison.OrdinalIgnoreCase);
    }

    private static List<(string Key, object? Value)> ListImplied(JoinToken token, ConfigReader reader)
    {
        string dataDirectory = reader.Text("data_dir");
        List<(string, object?)> settings =
        [
            .. SecuredSettings.All,
            ("preset", Preset.Recommended),
            ("api_version", Preset.GetValue("api_version")),
            ("datacenter", token.Datacenter),
            ("addresses.https", reader.Text("bind_addr")),
            ("auto_renew.enabled", true),
            ("ca_file", CredentialPaths.GetCa(dataDirectory)),
            ("cert_file", CredentialPaths.GetCertificate(dataDirectory)),
            ("key_file", CredentialPaths.GetCertificate(dataDirectory)),
        ];
        if (!token.IsForServer) return [.. settings, ("advertise_reconnect_timeout", "1h")];
        long expected = reader.Long("bootstrap_expect");
        return [.. settings, ("acl.tokens.master", token.ManagementSecret), ("autopilot.min_quorum", expected > 0 ? expected : null)];
    }
}
