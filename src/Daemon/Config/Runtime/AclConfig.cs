using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>ACL settings.</summary>
internal sealed record AclConfig
{
    public bool Enabled { get; init; }

    /// <summary><c>allow</c> or <c>deny</c>.</summary>
    public string DefaultPolicy { get; init; } = KeyDefaults.Text("acl.default_policy");

    /// <summary>The effective policy for requests that match no rule. It is always <c>allow</c> when ACLs are disabled.</summary>
    public string AppliedPolicy => Enabled ? DefaultPolicy : "allow";

    /// <summary><c>allow</c>, <c>deny</c>, <c>extend-cache</c> or <c>async-cache</c>.</summary>
    public string DownPolicy { get; init; } = KeyDefaults.Text("acl.down_policy");

    public TimeSpan TokenTtl { get; init; } = KeyDefaults.Duration("acl.token_ttl");

    public TimeSpan PolicyTtl { get; init; } = KeyDefaults.Duration("acl.policy_ttl");

    /// <summary>Zero if unset, which selects the default.</summary>
    public TimeSpan RoleTtl { get; init; }

    public bool EnableKeyListPolicy { get; init; }

    public bool EnableTokenPersistence { get; init; }

    public bool EnableTokenReplication { get; init; }

    /// <summary>Whether Envoy's escape hatches need <c>mesh:write</c>. If null, only new or changed ones in the HTTP API do.</summary>
    public bool? RestrictEscapeHatches { get; init; }

    public AclTokens Tokens { get; init; } = new();

    /// <summary>Null if the agent has none.</summary>
    public JoinToken? JoinToken { get; init; }

    /// <summary>The secrets of the agent tokens that a new cluster starts with, by node name.</summary>
    public SortedMap<string> InitialAgentTokens { get; init; } = SortedMap<string>.Empty;

    /// <summary>The secrets of the DNS tokens that a new cluster starts with, by node name.</summary>
    public SortedMap<string> InitialDnsTokens { get; init; } = SortedMap<string>.Empty;
}

/// <summary>The token secrets that the agent uses; empty if not configured.</summary>
internal sealed record AclTokens
{
    public string Agent { get; init; } = "";

    public string AgentMaster { get; init; } = "";

    /// <summary>The token for requests that carry none.</summary>
    public string Default { get; init; } = "";

    /// <summary>The token for DNS lookups; empty to use the default token.</summary>
    public string Dns { get; init; } = "";

    /// <summary>The token for services and checks from files that specify none; empty to use the default token.</summary>
    public string FileRegistration { get; init; } = "";

    public string Master { get; init; } = "";

    public string Replication { get; init; } = "";
}
