using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Server.Enrollment;

/// <summary>Wires the RPCs that a server serves without a client certificate.</summary>
internal static class InsecureServices
{
    /// <param name="services">Serves the RPCs that the handlers make.</param>
    /// <param name="autoConfig">Null if auto-config is disabled.</param>
    /// <param name="joins">Null if the server has no issuer.</param>
    /// <param name="audit">Null if auditing is disabled.</param>
    public static RpcRegistry CreateRegistry(
        ServerContext server, RpcServices services, AutoConfigService? autoConfig, HostJoinService? joins, AuditLog? audit)
    {
        MethodTable methods = new MethodTable(server.Tokens)
            .Serve(InsecureMethods.Sign, new AutoEncryptService(server.Agent.Config, services, server.Agent.Tls).SignAsync)
            .Serve(InsecureMethods.Configure, request =>
                autoConfig?.ConfigureAsync(request) ?? new(RpcResult<AutoConfigResponse>.Fail("Auto Config is disabled")));
        server.Agent.AddRenewalMethods(methods);
        if (joins is not null) methods.Serve(RenewalMethods.Join, joins.JoinAsync);
        return methods.OnWire(AuditedServices.Wrap(new RpcServices(methods, services.Snapshots), audit, server.Tokens), server.Time);
    }
}
