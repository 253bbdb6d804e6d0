using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Requests the cluster's initial management token.</summary>
[ConsulStruct("ACLInitialTokenBootstrapRequest")]
public sealed class TokenBootstrapRequest : QueryRequest
{
    public override SortedMap<string>? NodeMetaFilters { get => base.NodeMetaFilters; set => base.NodeMetaFilters = value; }

    public override QuerySource Source { get => base.Source; set => base.Source = value; }

    /// <summary>The secret for the new token, which newer callers may choose; empty to generate one.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public string BootstrapSecret { get; set; } = "";
}

/// <summary>Reads a token by accessor ID or secret ID.</summary>
[ConsulStruct("ACLTokenGetRequest")]
public sealed class TokenGetRequest : QueryRequest
{
    /// <summary>The token ID types. Anyone who knows a token's secret may read that token.</summary>
    public const string Accessor = "accessor";
    public const string Secret = "secret";

    [Field("TokenID")]
    public string TokenId { get; set; } = "";

    [Field("TokenIDType")]
    public string TokenIdType { get; set; } = "";

    /// <summary>Whether to return the token's policies and roles too. Applies only to a read by accessor ID.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public bool Expanded { get; set; }
}

[ConsulStruct("ACLTokenResponse", IsReply = true)]
public sealed record TokenResponse
{
    /// <summary>Null for a token that does not exist or has expired.</summary>
    public AclToken? Token { get; init; }

    /// <summary>Whether the secret has been redacted.</summary>
    public bool Redacted { get; init; }

    /// <summary>The datacenter that served the read.</summary>
    public string SourceDatacenter { get; init; } = "";

    /// <summary>This and the following fields are set only for an expanded read.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public IReadOnlyList<AclPolicy>? ExpandedPolicies { get; init; }

    [Field(OmitEmptyInMsgPack = true)]
    public IReadOnlyList<AclRole>? ExpandedRoles { get; init; }

    [Field("AgentACLDefaultPolicy", OmitEmptyInMsgPack = true)]
    public string AgentAclDefaultPolicy { get; init; } = "";

    [Field("AgentACLDownPolicy", OmitEmptyInMsgPack = true)]
    public string AgentAclDownPolicy { get; init; } = "";

    /// <summary>The server's node name. Empty if the server does not support expanded reads.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public string ResolvedByAgent { get; init; } = "";
}

/// <summary>A token to create, change or clone.</summary>
[ConsulStruct("ACLTokenSetRequest")]
public sealed record TokenSetRequest : OrderedWrite, IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    [Field("ACLToken")]
    public AclToken AclToken { get; init; } = new();

    /// <summary>Whether to create a new token, even if it has an accessor ID.</summary>
    public bool Create { get; init; }

    /// <summary>The caller's token secret.</summary>
    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

[ConsulStruct("ACLTokenDeleteRequest")]
public sealed record TokenDeleteRequest : OrderedWrite, IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    /// <summary>The accessor ID.</summary>
    [Field("TokenID")]
    public string TokenId { get; init; } = "";

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>Lists tokens, optionally only those linked to a given policy, role or auth method.</summary>
[ConsulStruct("ACLTokenListRequest")]
public sealed class TokenListRequest : QueryRequest
{
    /// <summary>Whether to include local tokens. If neither this nor <c>IncludeGlobal</c> is set, both kinds are included.</summary>
    public bool IncludeLocal { get; set; }

    public bool IncludeGlobal { get; set; }

    /// <summary>The policy ID to filter by.</summary>
    public string Policy { get; set; } = "";

    /// <summary>The role ID to filter by.</summary>
    public string Role { get; set; } = "";

    /// <summary>The auth method name to filter by.</summary>
    public string AuthMethod { get; set; } = "";

    /// <summary>The service to filter by, which older servers ignore.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public string ServiceName { get; set; } = "";

    /// <summary>Returns the number of filters that all servers support.</summary>
    public int CountLinkFilters() => (Policy.Length > 0 ? 1 : 0) + (Role.Length > 0 ? 1 : 0) + (AuthMethod.Length > 0 ? 1 : 0);
}

/// <summary>A token list entry, which omits the rules.</summary>
[ConsulStruct("ACLTokenListStub")]
public sealed record TokenStub
{
    [Field("AccessorID")]
    public string AccessorId { get; init; } = "";

    [Field("SecretID")]
    public string SecretId { get; init; } = "";

    public string Description { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclLink>? Policies { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclLink>? Roles { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclServiceIdentity>? ServiceIdentities { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclNodeIdentity>? NodeIdentities { get; init; }

    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public IReadOnlyList<AclTemplatedPolicy>? TemplatedPolicies { get; init; }

    public bool Local { get; init; }

    [Field(OmitEmpty = true)]
    public string AuthMethod { get; init; } = "";

    [Field(OmitEmpty = true)]
    public GoTime? ExpirationTime { get; init; }

    public GoTime CreateTime { get; init; }

    public byte[]? Hash { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    /// <summary>Whether this is a legacy token with embedded rules.</summary>
    [Field(OmitEmpty = true)]
    public bool Legacy { get; init; }

    public static TokenStub From(AclToken token) => new()
    {
        AccessorId = token.AccessorId,
        SecretId = token.SecretId,
        Description = token.Description,
        Policies = token.Policies,
        Roles = token.Roles,
        ServiceIdentities = token.ServiceIdentities,
        NodeIdentities = token.NodeIdentities,
        TemplatedPolicies = token.TemplatedPolicies,
        Local = token.Local,
        AuthMethod = token.AuthMethod,
        ExpirationTime = token.ExpirationTime,
        CreateTime = token.CreateTime,
        Hash = token.Hash,
        CreateIndex = token.CreateIndex,
        ModifyIndex = token.ModifyIndex,
        Legacy = token.Rules.Length > 0,
    };

    /// <summary>Returns whether the token has the service's identity, or the equivalent templated policy.</summary>
    public bool RepresentsService(string service) => ServiceIdentities?.Any(identity => identity.ServiceName == service) == true
        || TemplatedPolicies?.Any(policy => policy.TemplateName == AclTemplate.Service && policy.Variable == service) == true;
}

/// <summary>Reads several tokens by accessor ID. Used for token replication.</summary>
[ConsulStruct("ACLTokenBatchGetRequest")]
public sealed class TokenBatchGetRequest : QueryRequest
{
    [Field("AccessorIDs")]
    public IReadOnlyList<string>? AccessorIds { get; set; }
}

[ConsulStruct("ACLTokenBatchResponse", IsReply = true)]
public sealed record TokenBatchResponse
{
    public IReadOnlyList<AclToken>? Tokens { get; init; }

    /// <summary>Whether the secrets have been redacted.</summary>
    public bool Redacted { get; init; }

    /// <summary>Whether tokens that the caller may not read have been removed.</summary>
    public bool Removed { get; init; }
}

/// <summary>A request to check one permission.</summary>
/// <param name="Segment">The resource name; empty for resources that have no names.</param>
[ConsulStruct("ACLAuthorizationRequest")]
public sealed record AccessCheck(string Resource, [property: Field(OmitEmpty = true)] string Segment, string Access);

[ConsulStruct("ACLAuthorizationResponse")]
public sealed record AccessCheckResult(string Resource, [property: Field(OmitEmpty = true)] string Segment, string Access, bool Allow);

[ConsulStruct("RemoteACLAuthorizationRequest")]
public sealed class AccessChecksRequest : QueryRequest
{
    public IReadOnlyList<AccessCheck>? Requests { get; set; }
}
