using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Origins;

/// <summary>
/// Finds the mistakes after which an agent would run without a protection that its sources request. No text repeats a value.
/// </summary>
/// <param name="layers">The sources of <paramref name="merged"/>, which also have the tokens that were removed from it.</param>
internal sealed partial class MissingProtections(ConfigObject merged, List<ConfigLayer> layers)
{
    private const string ManagementToken = "the initial management token", DefaultPolicy = "acl.default_policy";
    private const string AclSwitchAdvice = "ACLs are off; set acl.enabled to true, or to false";

    /// <summary>A setting's name of this length or less is too close to unrelated names, as <c>CA_FILE</c> is to <c>CFG_FILE</c>.</summary>
    private const int ShortNameLength = 8;

    /// <summary>Applications commonly read their own token from these variables.</summary>
    private static readonly string[] s_applicationVariables = ["CONSUL_ACL_TOKEN", "CONSUL_ACL_TOKEN_FILE"];

    /// <summary>The legacy <c>acl_datacenter</c> enables ACLs too. With auto-config, the servers supply the switch later.</summary>
    private bool LacksAclSwitch =>
        (Get(merged, "acl.enabled") ?? Get(merged, "acl_datacenter")) is null && Get(merged, "auto_config.enabled") is not true;

    private bool DeniesByDefault => (Get(merged, DefaultPolicy) ?? Get(merged, "acl_default_policy")) is "deny";

    /// <summary>Returns the ACL setting that has no effect without <c>acl.enabled</c>, if any.</summary>
    public IEnumerable<NearMiss> FindForgottenAclSwitch()
    {
        string? setting = DeniesByDefault ? DefaultPolicy : HasManagementToken(merged) ? ManagementToken : null;
        if (setting is not null && LacksAclSwitch) yield return new($"{setting} without acl.enabled", AclSwitchAdvice);
    }

    /// <summary>Returns why the agent must not start, or null. With auto-config, the servers supply every protection.</summary>
    /// <param name="config">Its <see cref="AgentConfig.IgnoredSources"/> must be complete.</param>
    public string? FindError(AgentConfig config, IReadOnlyDictionary<string, string> variables) => config.AutoConfig.Enabled ? null
        : variables.Keys.Where(name => config.IgnoredSources.Contains(EnvironmentSource.Describe(name))).Order(StringComparer.Ordinal)
            .Where(name => config.Acl.Enabled || !IsSwitchedOffByScript(name, variables))
            .Select(name => FindVariableError(name, SettingText.Unwrap(variables[name]), config))
            .Append(FindAclSwitchError(config)).FirstOrDefault(static error => error is not null);

    private static object? Get(ConfigObject source, string key) => source.At(SchemaNode.Root.PathTo(key));

    /// <summary>A start script that has its own switch for ACLs leaves its other ACL variables unused while that is off.</summary>
    private static bool IsSwitchedOffByScript(string variable, IReadOnlyDictionary<string, string> variables) =>
        variable.StartsWith("CONSUL_ACL_", StringComparison.Ordinal)
        && FlagParsers.MeansFalse(SettingText.Unwrap(variables.GetValueOrDefault("CONSUL_ACL_ENABLED", "")));

    private static bool HasManagementToken(ConfigObject source) =>
        (Get(source, "acl.tokens.master") ?? Get(source, "acl_master_token")) is string { Length: > 0 };

    private string? FindAclSwitchError(AgentConfig config)
    {
        if (!config.Server.Enabled || !LacksAclSwitch) return null;
        // The mesh applies the default policy to connections even without ACLs.
        string? setting = layers.Exists(static layer => HasManagementToken(layer.Values)) ? ManagementToken
            : DeniesByDefault && !config.Connect.Enabled ? $"{DefaultPolicy} = \"deny\"" : null;
        return setting is null ? null : $"this server has {setting}, but {AclSwitchAdvice}";
    }

    private string? FindVariableError(string variable, string value, AgentConfig config)
    {
        bool disables = FlagParsers.MeansFalse(value) || value.Equals("allow", StringComparison.OrdinalIgnoreCase);
        if (disables || s_applicationVariables.Contains(variable)) return null;
        bool hasPrefix = variable.StartsWith(EnvironmentSource.Prefix, StringComparison.Ordinal);
        string name = variable[(hasPrefix ? EnvironmentSource.Prefix : VariableNames.ConsulPrefix).Length..];
        // A valid variable is ignored only if another variable sets its key.
        if (hasPrefix && VariableNames.Resolve(name) is not null) return null;
        string? meant = hasPrefix ? FindIntendedName(name.ToUpperInvariant()) : name;
        if (DescribeGap(meant ?? name.ToUpperInvariant(), value, config) is not { } gap) return null;
        string fix = meant is null ? "Correct its name" : $"Rename it to {EnvironmentSource.Prefix}{meant}";
        return $"{EnvironmentSource.Describe(variable)} is not a setting, so {gap}. {fix}, or unset it";
    }

    /// <summary>Returns the name of the security setting that a misspelled name is close to, or null.</summary>
    private static string? FindIntendedName(string name)
    {
        if (name is "JOIN_TOKEN" or "JOIN_TOKEN_FILE") return $"ACL_{name}";
        string? near = EnvironmentSource.SuggestWithSuffix(name);
        return near is not null && Area().IsMatch(near) && (near.Length > ShortNameLength || near[..2] == name[..2]) ? near : null;
    }

    /// <summary>Describes the protection that a setting's variable belongs to, or returns null if there is none or it is on.</summary>
    private string? DescribeGap(string name, string value, AgentConfig config) => Area().Match(name).Groups[1].Value switch
    {
        "" => null,
        "ACL" when Get(merged, "acl.enabled") is false => null,
        "ACL" when !config.Acl.Enabled => "ACLs would be off",
        "ACL" => RequestsDefaultDeny(name, value) && !DeniesByDefault ? "ACLs would allow every request by default" : null,
        "ENCRYPT" => KeyringPaths.HasKey(config) ? null : "gossip would not be encrypted",
        _ => DescribeTlsGap(name, config),
    };

    private static bool RequestsDefaultDeny(string name, string value) => name.Contains("DEFAULT_POLICY", StringComparison.Ordinal)
        || (value.Contains("deny", StringComparison.Ordinal) && !name.Contains("DOWN", StringComparison.Ordinal));

    private static string? DescribeTlsGap(string name, AgentConfig config)
    {
        TlsConfig tls = config.Tls;
        if (Has("HOSTNAME")) return tls.VerifyServerHostname ? null : "the servers' names would not be verified";
        if (Has("OUTGOING")) return tls.VerifyOutgoing ? null : "outgoing connections would not use TLS";
        if (Has("VERIFY"))
        {
            bool verifies = Has("GRPC") ? tls.VerifyIncomingGrpc
                : tls.VerifyIncoming || (Has("HTTPS") ? tls.VerifyIncomingHttps : tls.VerifyIncomingRpc);
            return verifies ? null : "incoming connections would need no certificate";
        }

        bool hasCertificate = config.GetsCertificateFromServers || new[] { tls, tls.OwnHttps, tls.OwnGrpc }
            .Any(static listener => listener is { CertFile.Length: > 0, KeyFile.Length: > 0 });
        return hasCertificate || tls.VerifyOutgoing ? null : "TLS would be off";

        bool Has(string word) => name.Contains(word, StringComparison.Ordinal);
    }

    /// <summary>Captures the start of a name that concerns ACLs, gossip encryption or TLS.</summary>
    [GeneratedRegex("^(?:ENABLE_|GOSSIP_)?(ACL|ENCRYPT|TLS|VERIFY|AUTO_ENCRYPT|CA_PATH|(?:CA|CERT|KEY)_FILE)")]
    private static partial Regex Area();
}
