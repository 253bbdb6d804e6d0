using System.Runtime.CompilerServices;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The entry point through which the rest of the agent makes RPCs. On a server, an RPC is handled in process without encoding, or forwarded
/// to the leader; on a client, it is sent to a server. Thread safe.
/// </summary>
/// <param name="binder">Routes each method's RPCs.</param>
/// <param name="snapshots">Handles snapshots, which are not transferred as RPCs.</param>
internal sealed class RpcServices(IMethodBinder binder, ISnapshots snapshots)
{
    private readonly Lock _gate = new();
    private volatile Delegate?[] _bound = [];

    public ISnapshots Snapshots => snapshots;

    /// <summary>Makes an RPC. Completes synchronously, without allocating, if the result is available locally.</summary>
    public ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request) =>
        request is QueryRequest { PeerName: { Length: > 0 } peer } ? CallForPeerAsync(method, request, peer) : SendAsync(method, request);

    /// <summary>Makes a read that names a cluster peer. It fails rather than return local data, whichever servers it passes.</summary>
    private async ValueTask<RpcResult<TReply>> CallForPeerAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, string peer)
    {
        if (method.MatchesPeer is not { } matches) return RpcResult<TReply>.Fail(PeerLookups.FormatUnsupported(method.Name));
        RpcResult<TReply> result = await SendAsync(method, request);
        return result.Error is not null || matches(result.Value, peer) ? result : RpcResult<TReply>.Fail(PeerLookups.IgnoredByServer);
    }

    private ValueTask<RpcResult<TReply>> SendAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        Delegate?[] bound = _bound;
        // The cast is safe: each slot belongs to one method, which determines the delegate type.
        return method.Slot < bound.Length && bound[method.Slot] is { } call
            ? Unsafe.As<Func<TRequest, ValueTask<RpcResult<TReply>>>>(call)(request)
            : Bind(method)(request);
    }

    private Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method)
    {
        Func<TRequest, ValueTask<RpcResult<TReply>>> call = binder.Bind(method);
        lock (_gate)
        {
            var bound = new Delegate?[Math.Max(_bound.Length, method.Slot + 1)];
            _bound.CopyTo(bound, 0);
            bound[method.Slot] = call;
            _bound = bound;
        }

        return call;
    }
}

/// <summary>Decides where each method's RPCs are sent.</summary>
internal interface IMethodBinder
{
    Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method);
}
