using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Client;

/// <summary>Forwards every RPC to a server. Thread safe.</summary>
/// <param name="datacenter">The local datacenter, whose servers also forward the RPCs for other datacenters.</param>
internal sealed class RemoteMethods(ServerCaller caller, OutdatedServers outdated, string datacenter, TimeProvider time) : IMethodBinder
{
    private readonly HeldResults _held = new(time);

    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) => _held.Wrap(
        method,
        request => method.IsWrite && outdated.Check(request, method.WriteRequest, datacenter) is { } error
            ? new(RpcResult<TReply>.Fail(error)) : caller.CallAsync(method, request));
}
