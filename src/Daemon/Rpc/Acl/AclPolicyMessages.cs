using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Reads a policy by ID, or by name if no ID is given.</summary>
[ConsulStruct("ACLPolicyGetRequest")]
public sealed class PolicyGetRequest : QueryRequest
{
    [Field("PolicyID")]
    public string PolicyId { get; set; } = "";

    public string PolicyName { get; set; } = "";
}

/// <summary>Updates a policy, or creates one if it has no ID.</summary>
[ConsulStruct("ACLPolicySetRequest")]
public sealed record PolicySetRequest : OrderedWrite, IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    public AclPolicy Policy { get; init; } = new();

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

[ConsulStruct("ACLPolicyDeleteRequest")]
public sealed record PolicyDeleteRequest : OrderedWrite, IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    [Field("PolicyID")]
    public string PolicyId { get; init; } = "";

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

[ConsulStruct("ACLPolicyListRequest")]
public sealed class PolicyListRequest : QueryRequest;

/// <summary>A policy list entry, which omits the rules.</summary>
[ConsulStruct("ACLPolicyListStub")]
public sealed record PolicyStub
{
    [Field("ID")]
    public string Id { get; init; } = "";

    public string Name { get; init; } = "";

    public string Description { get; init; } = "";

    public IReadOnlyList<string>? Datacenters { get; init; }

    public byte[]? Hash { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public static PolicyStub From(AclPolicy policy) => new()
    {
        Id = policy.Id,
        Name = policy.Name,
        Description = policy.Description,
        Datacenters = policy.Datacenters,
        Hash = policy.Hash,
        CreateIndex = policy.CreateIndex,
        ModifyIndex = policy.ModifyIndex,
    };
}

/// <summary>Reads several policies. Used for ACL replication and token resolution.</summary>
[ConsulStruct("ACLPolicyBatchGetRequest")]
public sealed class PolicyBatchGetRequest : QueryRequest
{
    [Field("PolicyIDs")]
    public IReadOnlyList<string>? PolicyIds { get; set; }
}

/// <summary>Reads a role by ID, or by name if no ID is given.</summary>
[ConsulStruct("ACLRoleGetRequest")]
public sealed class RoleGetRequest : QueryRequest
{
    [Field("RoleID")]
    public string RoleId { get; set; } = "";

    public string RoleName { get; set; } = "";
}

/// <summary>Updates a role, or creates one if it has no ID.</summary>
[ConsulStruct("ACLRoleSetRequest")]
public sealed record RoleSetRequest : OrderedWrite, IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    public AclRole Role { get; init; } = new();

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

[ConsulStruct("ACLRoleDeleteRequest")]
public sealed record RoleDeleteRequest : OrderedWrite, IIdentifiedWrite
{
    public string Datacenter { get; init; } = "";

    [Field("RoleID")]
    public string RoleId { get; init; } = "";

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}

/// <summary>Lists roles, optionally only those linked to the given policy ID.</summary>
[ConsulStruct("ACLRoleListRequest")]
public sealed class RoleListRequest : QueryRequest
{
    public string Policy { get; set; } = "";
}

/// <summary>Reads several roles. Used for ACL replication and token resolution.</summary>
[ConsulStruct("ACLRoleBatchGetRequest")]
public sealed class RoleBatchGetRequest : QueryRequest
{
    [Field("RoleIDs")]
    public IReadOnlyList<string>? RoleIds { get; set; }
}
