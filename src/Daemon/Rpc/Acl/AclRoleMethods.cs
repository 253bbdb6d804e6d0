using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The role methods of the <c>ACL</c> service. Writes go to the primary datacenter.</summary>
internal static class AclRoleMethods
{
    public static readonly ServiceMethod<RoleGetRequest, AclRole?> Read = new(
        "ACL.RoleRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        RoleGetRequestCodec.Write, RoleGetRequestCodec.Read,
        ReplyForm.Optional("Role", AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };

    /// <summary>Creates or updates a role, and returns it as stored.</summary>
    public static readonly WriteMethod<RoleSetRequest, AclRole> Set = new(
        "ACL.RoleSet", RpcScheduling.ThreadPool,
        RoleSetRequestCodec.Write, RoleSetRequestCodec.Read, ReplyForm.Plain(AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = static (request, here) =>
            PrimaryRouting.ToRequestedDatacenter(here.IsPrimary ? request : request with { Datacenter = here.Primary }, here),
        Audit = static (log, request, _) => log.Add("set", "role", request.Role?.Name),
        IsOverloadExempt = true,
    };

    /// <summary>Deletes a role. Returns its name, or an empty string if it did not exist.</summary>
    public static readonly WriteMethod<RoleDeleteRequest, string> Delete = new(
        "ACL.RoleDelete", RpcScheduling.ThreadPool, RoleDeleteRequestCodec.Write, RoleDeleteRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("acl:write") { Allows = AclAuthorization.MayWrite },
        Redirect = static (request, here) =>
            PrimaryRouting.ToRequestedDatacenter(here.IsPrimary ? request : request with { Datacenter = here.Primary }, here),
        Audit = static (log, request, name) => log.Add("delete", "role", AuditObjects.Or(name, AuditObjects.Shorten(request.RoleId))),
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<RoleListRequest, IReadOnlyList<AclRole>> List = new(
        "ACL.RoleList", MethodRoute.Read, RpcScheduling.ThreadPool,
        RoleListRequestCodec.Write, RoleListRequestCodec.Read,
        ReplyForm.List("Roles", AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("acl:read") { Allows = AclAuthorization.MayRead },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };

    public static readonly ServiceMethod<RoleBatchGetRequest, IReadOnlyList<AclRole>> BatchRead = new(
        "ACL.RoleBatchRead", MethodRoute.Read, RpcScheduling.ThreadPool,
        RoleBatchGetRequestCodec.Write, RoleBatchGetRequestCodec.Read,
        ReplyForm.List("Roles", AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("acl:read") { Filter = AclAuthorization.Readable },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };

    /// <summary>Returns the roles of the caller's own token, for token resolution on an agent.</summary>
    public static readonly ServiceMethod<RoleBatchGetRequest, IReadOnlyList<AclRole>> Resolve = new(
        "ACL.RoleResolve", MethodRoute.Read, RpcScheduling.ThreadPool,
        RoleBatchGetRequestCodec.Write, RoleBatchGetRequestCodec.Read,
        ReplyForm.List("Roles", AclRoleCodec.Write, AclRoleCodec.Read))
    {
        Access = new("those of the token itself") { IsByService = true },
        Redirect = PrimaryRouting.ToRequestedDatacenter,
        IsOverloadExempt = true,
    };
}
