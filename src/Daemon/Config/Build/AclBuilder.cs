using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Builds the ACL configuration. Keys in the <c>acl</c> block take precedence over their legacy top-level equivalents.</summary>
internal sealed class AclBuilder(ConfigReader reader)
{
    /// <summary>
    /// Turns token replication on when <c>acl_replication_token</c> is set and no key says otherwise. The token is reloadable and
    /// replication is not, so the implied value must be a key of its own.
    /// </summary>
    public static void AddImpliedKeys(ConfigObject merged)
    {
        if (merged["acl_replication_token"] is null || (merged["acl"] as ConfigObject)?["enable_token_replication"] is not null) return;
        merged["enable_acl_replication"] ??= true;
    }

    public AclConfig Build() => new()
    {
        Enabled = reader.Flag("acl.enabled") || (!reader.Has("acl.enabled") && reader.Has("acl_datacenter")),
        DefaultPolicy = reader.Text(reader.Choose("acl.default_policy", "acl_default_policy")),
        DownPolicy = reader.Text(reader.Choose("acl.down_policy", "acl_down_policy")),
        TokenTtl = reader.Duration(reader.Choose("acl.token_ttl", "acl_ttl")),
        PolicyTtl = reader.Duration("acl.policy_ttl"),
        RoleTtl = reader.Explicit.Duration("acl.role_ttl"),
        EnableKeyListPolicy = reader.Flag(reader.Choose("acl.enable_key_list_policy", "acl_enable_key_list_policy")),
        EnableTokenPersistence = reader.Flag("acl.enable_token_persistence"),
        EnableTokenReplication = reader.Flag(reader.Choose("acl.enable_token_replication", "enable_acl_replication")),
        RestrictEscapeHatches = reader.Has("acl.restrict_escape_hatches") ? reader.Flag("acl.restrict_escape_hatches") : null,
        JoinToken = JoinTokenSettings.Read(reader),
        InitialAgentTokens = reader.StringMap("acl.initial_tokens.agent"),
        InitialDnsTokens = reader.StringMap("acl.initial_tokens.dns"),
        Tokens = new AclTokens
        {
            Agent = reader.Text(reader.Choose("acl.tokens.agent", "acl_agent_token")),
            AgentMaster = reader.Text(reader.Choose("acl.tokens.agent_master", "acl_agent_master_token")),
            Dns = reader.Text("acl.tokens.dns"),
            FileRegistration = reader.Text("acl.tokens.config_file_service_registration"),
            Default = reader.Text(reader.Choose("acl.tokens.default", "acl_token")),
            Master = reader.Text(reader.Choose("acl.tokens.master", "acl_master_token")),
            Replication = reader.Text(reader.Choose("acl.tokens.replication", "acl_replication_token")),
        },
    };
}
