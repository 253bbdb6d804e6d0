using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

[ConsulStruct("ACLAuthMethodGetRequest")]
public sealed class AuthMethodGetRequest : QueryRequest
{
    public string AuthMethodName { get; set; } = "";
}

/// <summary>Creates or updates an auth method, identified by name.</summary>
[ConsulStruct("ACLAuthMethodSetRequest")]
public sealed record AuthMethodSetRequest : IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    public AclAuthMethod AuthMethod { get; init; } = new();

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

[ConsulStruct("ACLAuthMethodDeleteRequest")]
public sealed record AuthMethodDeleteRequest : IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    public string AuthMethodName { get; init; } = "";

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

[ConsulStruct("ACLAuthMethodListRequest")]
public sealed class AuthMethodListRequest : QueryRequest;

/// <summary>An auth method list entry. It omits the configuration, which may contain secrets.</summary>
[ConsulStruct("ACLAuthMethodListStub")]
public sealed record AuthMethodStub
{
    [Field("MaxTokenTTL", OmitEmpty = true, DurationText = true)]
    public long MaxTokenTtlNs { get; init; }

    public string Name { get; init; } = "";

    public string Type { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string DisplayName { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Description { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string TokenLocality { get; init; } = "";

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public static AuthMethodStub From(AclAuthMethod method) => new()
    {
        MaxTokenTtlNs = method.MaxTokenTtlNs,
        Name = method.Name,
        Type = method.Type,
        DisplayName = method.DisplayName,
        Description = method.Description,
        TokenLocality = method.TokenLocality,
        CreateIndex = method.CreateIndex,
        ModifyIndex = method.ModifyIndex,
    };
}

[ConsulStruct("ACLBindingRuleGetRequest")]
public sealed class BindingRuleGetRequest : QueryRequest
{
    [Field("BindingRuleID")]
    public string BindingRuleId { get; set; } = "";
}

/// <summary>Updates a binding rule, or creates one if it has no ID.</summary>
[ConsulStruct("ACLBindingRuleSetRequest")]
public sealed record BindingRuleSetRequest : OrderedWrite, IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    public AclBindingRule BindingRule { get; init; } = new();

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

[ConsulStruct("ACLBindingRuleDeleteRequest")]
public sealed record BindingRuleDeleteRequest : OrderedWrite, IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    [Field("BindingRuleID")]
    public string BindingRuleId { get; init; } = "";

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>Lists binding rules, optionally only those of the given auth method.</summary>
[ConsulStruct("ACLBindingRuleListRequest")]
public sealed class BindingRuleListRequest : QueryRequest
{
    public string AuthMethod { get; set; } = "";
}

/// <summary>The parameters of a login request.</summary>
[ConsulStruct("ACLLoginParams")]
public sealed record LoginParameters
{
    public string AuthMethod { get; init; } = "";

    /// <summary>The bearer token issued by the identity provider.</summary>
    public string BearerToken { get; init; } = "";

    /// <summary>Metadata that is added to the new token's description.</summary>
    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }
}

[ConsulStruct("ACLLoginRequest")]
public sealed record LoginRequest : IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    public LoginParameters? Auth { get; init; }

    /// <summary>Must be empty, because a caller that has a token does not need to log in.</summary>
    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>Destroys a token that was created by a login.</summary>
[ConsulStruct("ACLLogoutRequest")]
public sealed record LogoutRequest : OrderedWrite, IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}
