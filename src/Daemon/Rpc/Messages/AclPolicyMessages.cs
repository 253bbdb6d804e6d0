using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>One policy, by its id or else by its name.</summary>
[ConsulStruct("ACLPolicyGetRequest")]
public sealed class PolicyGetRequest : QueryRequest
{
    [Field("PolicyID")]
    public string PolicyId { get; set; } = "";

    public string PolicyName { get; set; } = "";
}

/// <summary>A policy to change, or without an id to create.</summary>
[ConsulStruct("ACLPolicySetRequest")]
public sealed record PolicySetRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    public AclPolicy Policy { get; init; } = new();

    public string Token { get; init; } = "";
}

[ConsulStruct("ACLPolicyDeleteRequest")]
public sealed record PolicyDeleteRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    [Field("PolicyID")]
    public string PolicyId { get; init; } = "";

    public string Token { get; init; } = "";
}

[ConsulStruct("ACLPolicyListRequest")]
public sealed class PolicyListRequest : QueryRequest;

/// <summary>A policy in a list: without its rules.</summary>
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

    public static PolicyStub Of(AclPolicy policy) => new()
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

/// <summary>Several policies: for the datacenters that copy them, or for the agents that resolve the caller's token.</summary>
[ConsulStruct("ACLPolicyBatchGetRequest")]
public sealed class PolicyBatchGetRequest : QueryRequest
{
    [Field("PolicyIDs")]
    public IReadOnlyList<string>? PolicyIds { get; set; }
}

/// <summary>One role, by its id or else by its name.</summary>
[ConsulStruct("ACLRoleGetRequest")]
public sealed class RoleGetRequest : QueryRequest
{
    [Field("RoleID")]
    public string RoleId { get; set; } = "";

    public string RoleName { get; set; } = "";
}

/// <summary>A role to change, or without an id to create.</summary>
[ConsulStruct("ACLRoleSetRequest")]
public sealed record RoleSetRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    public AclRole Role { get; init; } = new();

    public string Token { get; init; } = "";
}

[ConsulStruct("ACLRoleDeleteRequest")]
public sealed record RoleDeleteRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    [Field("RoleID")]
    public string RoleId { get; init; } = "";

    public string Token { get; init; } = "";
}

/// <summary>Roles, those with a link to one policy alone when its id is given.</summary>
[ConsulStruct("ACLRoleListRequest")]
public sealed class RoleListRequest : QueryRequest
{
    public string Policy { get; set; } = "";
}

/// <summary>Several roles: for the datacenters that copy them, or for the agents that resolve the caller's token.</summary>
[ConsulStruct("ACLRoleBatchGetRequest")]
public sealed class RoleBatchGetRequest : QueryRequest
{
    [Field("RoleIDs")]
    public IReadOnlyList<string>? RoleIds { get; set; }
}
