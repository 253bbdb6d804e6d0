using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>Stores a batch of tokens atomically.</summary>
[ConsulStruct]
public sealed record AclTokenSetRequest : ICommandRequest
{
    public IReadOnlyList<AclToken>? Tokens { get; init; }

    /// <summary>Skips tokens whose modify index does not match the stored token's.</summary>
    [Field("CAS")]
    public bool Cas { get; init; }

    /// <summary>Allows links whose target does not exist.</summary>
    public bool AllowMissingLinks { get; init; }

    /// <summary>Rejects tokens that grant no permissions.</summary>
    public bool ProhibitUnprivileged { get; init; }

    /// <summary>The tokens are replicated from the primary datacenter.</summary>
    public bool FromReplication { get; init; }
}

/// <summary>Deletes tokens by accessor ID.</summary>
[ConsulStruct]
public sealed record AclTokenDeleteRequest([property: Field("TokenIDs")] IReadOnlyList<string>? TokenIds) : ICommandRequest;

/// <summary>Creates the bootstrap token, initially or after a bootstrap reset.</summary>
/// <param name="ResetIndex">The index of the last bootstrap, which only an operator with access to the servers' disks can supply.</param>
[ConsulStruct]
public sealed record AclBootstrapRequest(AclToken? Token, ulong ResetIndex) : ICommandRequest;

[ConsulStruct]
public sealed record AclPolicySetRequest(IReadOnlyList<AclPolicy>? Policies) : ICommandRequest;

[ConsulStruct]
public sealed record AclPolicyDeleteRequest([property: Field("PolicyIDs")] IReadOnlyList<string>? PolicyIds) : ICommandRequest;

[ConsulStruct]
public sealed record AclRoleSetRequest(IReadOnlyList<AclRole>? Roles, bool AllowMissingLinks) : ICommandRequest;

[ConsulStruct]
public sealed record AclRoleDeleteRequest([property: Field("RoleIDs")] IReadOnlyList<string>? RoleIds) : ICommandRequest;

[ConsulStruct]
public sealed record AclBindingRuleSetRequest(IReadOnlyList<AclBindingRule>? BindingRules) : ICommandRequest;

[ConsulStruct]
public sealed record AclBindingRuleDeleteRequest([property: Field("BindingRuleIDs")] IReadOnlyList<string>? BindingRuleIds)
    : ICommandRequest;

[ConsulStruct]
public sealed record AclAuthMethodSetRequest(IReadOnlyList<AclAuthMethod>? AuthMethods) : ICommandRequest;

[ConsulStruct]
public sealed record AclAuthMethodDeleteRequest(IReadOnlyList<string>? AuthMethodNames) : ICommandRequest;

/// <summary>A write request of the legacy ACL system.</summary>
[ConsulStruct]
public sealed record LegacyAclRequest : IDatacenterRequest, ICommandRequest
{
    public const string Set = "set";
    public const string ForceSet = "force-set";
    public const string Delete = "delete";
    public const string BootstrapInit = "bootstrap-init";
    public const string BootstrapNow = "bootstrap-now";

    public string Datacenter { get; init; } = "";

    public string Op { get; init; } = "";

    [Field("ACL")]
    public LegacyAcl Acl { get; init; } = new();

    public string Token { get; init; } = "";
}
