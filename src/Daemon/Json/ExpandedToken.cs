using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>A token with everything that determines its permissions.</summary>
[ConsulStruct]
public sealed record ExpandedToken
{
    /// <summary>The policies of the token and its roles, including the synthetic policies of identities and templated policies.</summary>
    public IReadOnlyList<AclPolicy>? ExpandedPolicies { get; init; }

    public IReadOnlyList<AclRole>? ExpandedRoles { get; init; }

    /// <summary>The server's <c>acl.default_policy</c>.</summary>
    [Field("AgentACLDefaultPolicy")]
    public string AgentAclDefaultPolicy { get; init; } = "";

    /// <summary>The server's <c>acl.down_policy</c>.</summary>
    [Field("AgentACLDownPolicy")]
    public string AgentAclDownPolicy { get; init; } = "";

    /// <summary>The server's node name.</summary>
    public string ResolvedByAgent { get; init; } = "";

    [Inline("AccessorID", "SecretID", "Description", "Policies", "Roles", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies")]
    [Inline("Rules", "Local", "AuthMethod", "ExpirationTime", "ExpirationTTL", "CreateTime", "Hash", "CreateIndex", "ModifyIndex")]
    public AclToken Token { get; init; } = new();
}
