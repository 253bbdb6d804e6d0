namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>ACL keys.</summary>
internal static partial class KeyTable
{
    private static readonly ConfigKey[] AclKeys =
    [
        new("acl", KeyType.Block, Description: "ACL settings."),
        new("acl.default_policy", KeyType.String, Default: "allow",
            Description: "The decision when no rule matches: `allow` or `deny`. The agent does not start with any other value."),
        new("acl.disabled_ttl", KeyType.Duration, KeyEffect.Ignored, Default: "2m"),
        new("acl.down_policy", KeyType.String, Default: "extend-cache",
            Description: "How tokens are resolved while the ACL servers are unreachable: `allow`, `deny`, `extend-cache` or "
                + "`async-cache`."),
        new("acl.enable_key_list_policy", KeyType.Bool, Default: false,
            Description: "Requires the `list` permission for recursive KV reads."),
        new("acl.enable_token_persistence", KeyType.Bool, Reloadable: true, Default: false,
            Description: "Persists tokens that are set through the agent API in the data directory."),
        new("acl.enable_token_replication", KeyType.Bool, Default: false,
            Description: "Replicates tokens from the primary datacenter to this secondary datacenter."),
        new("acl.enabled", KeyType.Bool, Default: false, ComputedDefault: "`true` if `acl_datacenter` is set",
            Description: "Enables ACLs."),
        new("acl.msp_disable_bootstrap", KeyType.Bool, KeyEffect.Enterprise),
        new("acl.policy_ttl", KeyType.Duration, Default: "30s", Description: "How long policies are cached."),
        new("acl.role_ttl", KeyType.Duration, Default: "30s", Description: "How long roles are cached. Zero selects the default."),
        new("acl.token_ttl", KeyType.Duration, Default: "30s", Description: "How long tokens are cached."),
        new("acl.tokens", KeyType.Block, Reloadable: true, IsSecret: true,
            Description: "The secret IDs of the tokens that the agent uses."),
        new("acl.tokens.agent", KeyType.String, Reloadable: true, Description: "The token for the agent's internal operations."),
        new("acl.tokens.agent_master", KeyType.String, Reloadable: true,
            Description: "A token that grants access to the agent endpoints even when the servers are unavailable."),
        new("acl.tokens.default", KeyType.String, Reloadable: true,
            Description: "The token for requests that do not provide one. An empty value in a file clears the token of earlier files."),
        new("acl.tokens.managed_service_provider", KeyType.BlockList, KeyEffect.Enterprise),
        new("acl.tokens.managed_service_provider[].accessor_id", KeyType.String, KeyEffect.Enterprise),
        new("acl.tokens.managed_service_provider[].secret_id", KeyType.String, KeyEffect.Enterprise),
        new("acl.tokens.master", KeyType.String, Reloadable: true,
            Description: "A management token that a new leader of the primary datacenter creates, once for each secret."),
        new("acl.tokens.replication", KeyType.String, Reloadable: true,
            Description: "The token for replication from the primary datacenter."),
        new("acl_agent_master_token", KeyType.String, Reloadable: true, LegacyOf: "acl.tokens.agent_master"),
        new("acl_agent_token", KeyType.String, Reloadable: true, LegacyOf: "acl.tokens.agent"),
        new("acl_datacenter", KeyType.String, LegacyOf: "primary_datacenter",
            Description: "Legacy name of `primary_datacenter`, the authoritative datacenter for ACLs. Setting it also enables ACLs, and "
                + "logs a deprecation warning."),
        new("acl_default_policy", KeyType.String, LegacyOf: "acl.default_policy"),
        new("acl_disabled_ttl", KeyType.Duration, KeyEffect.Ignored),
        new("acl_down_policy", KeyType.String, LegacyOf: "acl.down_policy"),
        new("acl_enable_key_list_policy", KeyType.Bool, LegacyOf: "acl.enable_key_list_policy"),
        new("acl_enforce_version_8", KeyType.Bool, KeyEffect.Ignored),
        new("acl_master_token", KeyType.String, Reloadable: true, LegacyOf: "acl.tokens.master"),
        new("acl_replication_token", KeyType.String, Reloadable: true, LegacyOf: "acl.tokens.replication",
            Description: "Legacy name of `acl.tokens.replication`. If it is set at startup, token replication is enabled by default."),
        new("acl_token", KeyType.String, Reloadable: true, LegacyOf: "acl.tokens.default"),
        new("acl_ttl", KeyType.Duration, LegacyOf: "acl.token_ttl"),
        new("enable_acl_replication", KeyType.Bool, LegacyOf: "acl.enable_token_replication"),
    ];
}
