using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The service <c>ACL</c>: roles. They are written in the primary datacenter.</summary>
internal static class AclRoleMethods
{
    public static readonly ServiceMethod<RoleGetRequest, AclRole?> Read = new(
        "ACL.RoleRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        RoleGetRequestCodec.Write, RoleGetRequestCodec.Read,
        ReplyForm.Optional("Role", AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Place = PrimaryRouting.Asked,
    };

    /// <summary>Answers the role as it was stored.</summary>
    public static readonly ServiceMethod<RoleSetRequest, AclRole> Set = new(
        "ACL.RoleSet", MethodRoute.Write, RpcScheduling.ThreadPool,
        RoleSetRequestCodec.Write, RoleSetRequestCodec.Read, ReplyForm.Plain(AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Place = static (request, here) => PrimaryRouting.Asked(here.IsPrimary ? request : request with { Datacenter = here.Primary }, here),
    };

    /// <summary>Answers the name, nothing when there was no such role.</summary>
    public static readonly ServiceMethod<RoleDeleteRequest, string> Delete = new(
        "ACL.RoleDelete", MethodRoute.Write, RpcScheduling.ThreadPool,
        RoleDeleteRequestCodec.Write, RoleDeleteRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Place = static (request, here) => PrimaryRouting.Asked(here.IsPrimary ? request : request with { Datacenter = here.Primary }, here),
    };

    public static readonly ServiceMethod<RoleListRequest, IReadOnlyList<AclRole>> List = new(
        "ACL.RoleList", MethodRoute.Read, RpcScheduling.ThreadPool,
        RoleListRequestCodec.Write, RoleListRequestCodec.Read,
        ReplyForm.List("Roles", AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Place = PrimaryRouting.Asked,
    };

    public static readonly ServiceMethod<RoleBatchGetRequest, IReadOnlyList<AclRole>> BatchRead = new(
        "ACL.RoleBatchRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        RoleBatchGetRequestCodec.Write, RoleBatchGetRequestCodec.Read,
        ReplyForm.List("Roles", AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("acl:read") { Filter = AclAuthorization.Readable },
        Place = PrimaryRouting.Asked,
    };

    /// <summary>Roles of the caller's own token, for the agent that resolves it.</summary>
    public static readonly ServiceMethod<RoleBatchGetRequest, IReadOnlyList<AclRole>> Resolve = new(
        "ACL.RoleResolve", MethodRoute.Read, RpcScheduling.ThreadPool,
        RoleBatchGetRequestCodec.Write, RoleBatchGetRequestCodec.Read,
        ReplyForm.List("Roles", AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("those of the token itself") { IsByService = true },
        Place = PrimaryRouting.Asked,
    };
}
