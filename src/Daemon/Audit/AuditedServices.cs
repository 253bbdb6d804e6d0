using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Audit;

/// <summary>
/// Audits the RPCs that pass through <see cref="RpcServices"/>, as every request to change the cluster does. Each method's declaration
/// names the objects that it changes. Thread safe.
/// </summary>
internal sealed class AuditedServices(RpcServices services, AuditLog log, ITokenResolver tokens) : IMethodBinder, ISnapshots
{
    /// <param name="log">Null if auditing is disabled.</param>
    public static RpcServices Wrap(RpcServices services, AuditLog? log, ITokenResolver tokens)
    {
        if (log is null) return services;
        var audited = new AuditedServices(services, log, tokens);
        return new RpcServices(audited, audited);
    }

    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method)
    {
        Func<TRequest, ValueTask<RpcResult<TReply>>> call = request => services.CallAsync(method, request);
        if (method.Audit is not { } describe) return call;
        return request => method.SkipsAudit?.Invoke(request) == true ? call(request) : RunAsync(method.Name, request, call, describe);
    }

    public ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request) => services.Snapshots.SaveAsync(request);

    public ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive) =>
        RunAsync<DcSpecificRequest, IReadOnlyList<string>>(
            "Snapshot.Restore", request, restore => services.Snapshots.RestoreAsync(restore, archive),
            static (audited, _, _) => audited.Add("restore", "snapshot", ""));

    private static AuditEvent CreateEvent(string operation) => AuditOrigin.Current is { Client: { } client } origin
        ? new AuditEvent(origin.Source, client.ToString(), operation) : new AuditEvent("agent", "", operation);

    private async ValueTask<RpcResult<TReply>> RunAsync<TRequest, TReply>(
        string operation, TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> call,
        Action<AuditEvent, TRequest, TReply?> describe)
    {
        AuditEvent? outer = AuditOrigin.Current?.Request;
        AuditEvent audited = outer ?? CreateEvent(operation);
        if (request is IDatacenterRequest addressed)
        {
            // A request body can name another token than the HTTP headers do.
            audited.Caller = log.FindCallerAsync(tokens, addressed.Token);
            audited.Datacenter = addressed.Datacenter;
        }

        TReply? reply = default;
        try
        {
            RpcResult<TReply> result = await call(request);
            audited.Outcome = AuditOutcome.Classify(result.Error);
            reply = result.Value;
            return result;
        }
        finally
        {
            describe(audited, request, reply);
            if (outer is null) log.Record(audited);
        }
    }
}
