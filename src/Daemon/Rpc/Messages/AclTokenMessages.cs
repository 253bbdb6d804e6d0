using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Asks for the first token of a cluster.</summary>
[ConsulStruct("ACLInitialTokenBootstrapRequest")]
public sealed class TokenBootstrapRequest : QueryRequest
{
    public override SortedMap<string>? NodeMetaFilters { get => base.NodeMetaFilters; set => base.NodeMetaFilters = value; }

    public override QuerySource Source { get => base.Source; set => base.Source = value; }

    /// <summary>The secret that it is to have, as newer callers may choose it; empty for any.</summary>
    [Field(OmitEmptyInMsgPack = true)]
    public string BootstrapSecret { get; set; } = "";
}

/// <summary>One token, by its accessor or by its secret.</summary>
[ConsulStruct("ACLTokenGetRequest")]
public sealed class TokenGetRequest : QueryRequest
{
    /// <summary>The kinds of id. Whoever knows a secret may read its token.</summary>
    public const string Accessor = "accessor";
    public const string Secret = "secret";

    [Field("TokenID")]
    public string TokenId { get; set; } = "";

    [Field("TokenIDType")]
    public string TokenIdType { get; set; } = "";
}

[ConsulStruct("ACLTokenResponse", IsReply = true)]
public sealed record TokenResponse
{
    /// <summary>Null for a token that does not exist or has expired.</summary>
    public AclToken? Token { get; init; }

    /// <summary>The secret is not shown.</summary>
    public bool Redacted { get; init; }

    /// <summary>Where it was read.</summary>
    public string SourceDatacenter { get; init; } = "";
}

/// <summary>A token to create, change or clone.</summary>
[ConsulStruct("ACLTokenSetRequest")]
public sealed record TokenSetRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    [Field("ACLToken")]
    public AclToken AclToken { get; init; } = new();

    /// <summary>It is a new one even if it brings its accessor.</summary>
    public bool Create { get; init; }

    /// <summary>The secret of the caller.</summary>
    public string Token { get; init; } = "";
}

[ConsulStruct("ACLTokenDeleteRequest")]
public sealed record TokenDeleteRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    /// <summary>The accessor.</summary>
    [Field("TokenID")]
    public string TokenId { get; init; } = "";

    public string Token { get; init; } = "";
}

/// <summary>Tokens, those with a link to one policy, role or auth method alone when it is given.</summary>
[ConsulStruct("ACLTokenListRequest")]
public sealed class TokenListRequest : QueryRequest
{
    /// <summary>Neither kind asked for means both.</summary>
    public bool IncludeLocal { get; set; }

    public bool IncludeGlobal { get; set; }

    /// <summary>An id.</summary>
    public string Policy { get; set; } = "";

    /// <summary>An id.</summary>
    public string Role { get; set; } = "";

    /// <summary>A name.</summary>
    public string AuthMethod { get; set; } = "";
}

/// <summary>A token in a list: without its rules.</summary>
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

    public bool Local { get; init; }

    [Field(OmitEmpty = true)]
    public string AuthMethod { get; init; } = "";

    [Field(OmitEmpty = true)]
    public GoTime? ExpirationTime { get; init; }

    public GoTime CreateTime { get; init; }

    public byte[]? Hash { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    /// <summary>It has rules of its own, as tokens of the old system.</summary>
    [Field(OmitEmpty = true)]
    public bool Legacy { get; init; }

    public static TokenStub Of(AclToken token) => new()
    {
        AccessorId = token.AccessorId,
        SecretId = token.SecretId,
        Description = token.Description,
        Policies = token.Policies,
        Roles = token.Roles,
        ServiceIdentities = token.ServiceIdentities,
        NodeIdentities = token.NodeIdentities,
        Local = token.Local,
        AuthMethod = token.AuthMethod,
        ExpirationTime = token.ExpirationTime,
        CreateTime = token.CreateTime,
        Hash = token.Hash,
        CreateIndex = token.CreateIndex,
        ModifyIndex = token.ModifyIndex,
        Legacy = token.Rules.Length > 0,
    };
}

/// <summary>Several tokens by accessor, for the datacenters that copy them.</summary>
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

    /// <summary>Secrets are not shown.</summary>
    public bool Redacted { get; init; }

    /// <summary>Some were left out that the caller may not read.</summary>
    public bool Removed { get; init; }
}

/// <summary>One question whether something is allowed.</summary>
/// <param name="Segment">What it is about; empty for what there is only one of.</param>
[ConsulStruct("ACLAuthorizationRequest")]
public sealed record AclQuestion(string Resource, [property: Field(OmitEmpty = true)] string Segment, string Access);

[ConsulStruct("ACLAuthorizationResponse")]
public sealed record AclAnswer(string Resource, [property: Field(OmitEmpty = true)] string Segment, string Access, bool Allow);

[ConsulStruct("RemoteACLAuthorizationRequest")]
public sealed class AclQuestionsRequest : QueryRequest
{
    public IReadOnlyList<AclQuestion>? Requests { get; set; }
}
