using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Login;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Registers the <c>ACL</c> RPC service, which has one class for each group of methods.</summary>
internal static class AclServices
{
    /// <param name="directory">The data directory; empty if there is none.</param>
    public static void AddTo(MethodTable table, AclContext acl, string directory, ILogger logger)
    {
        new AclBootstrapService(acl, new BootstrapReset(directory, logger), logger).AddTo(table);
        var writer = new TokenWriter(acl);
        new AclTokenService(acl, writer).AddTo(table);
        new AclPolicyService(acl, logger).AddTo(table);
        new AclRoleService(acl).AddTo(table);
        new AclResolveService(acl).AddTo(table);
        new LegacyAclService(acl, logger).AddTo(table);
        new LegacyPolicyService(acl).AddTo(table);
        var methods = new LoginMethods(acl.Server.Time);
        new AuthMethodService(acl, methods).AddTo(table);
        new BindingRuleService(acl).AddTo(table);
        new LoginService(acl, methods, writer).AddTo(table);
    }
}
