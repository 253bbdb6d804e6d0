using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Client;

/// <summary>Forwards every RPC to a server. Thread safe.</summary>
internal sealed class RemoteMethods(ServerCaller caller) : IMethodBinder
{
    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
        request => caller.CallAsync(method, request);
}
