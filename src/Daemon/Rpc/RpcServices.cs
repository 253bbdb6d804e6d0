using System.Runtime.CompilerServices;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The calls of the cluster as the rest of the agent makes them. On a server they are answered in place, without encoding, or go to
/// the leader; on a client agent they go to a server. Thread safe.
/// </summary>
/// <param name="binder">Where calls go.</param>
/// <param name="snapshots">Archives, which do not travel as calls.</param>
internal sealed class RpcServices(IMethodBinder binder, ISnapshots snapshots)
{
    private readonly Lock _gate = new();
    private volatile Delegate?[] _bound = [];

    public ISnapshots Snapshots => snapshots;

    /// <summary>Completes in place and allocates nothing where the answer is at hand.</summary>
    public ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        Delegate?[] bound = _bound;
        // The slot belongs to the method, so that the type is known.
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

/// <summary>Decides for each method where its calls go.</summary>
internal interface IMethodBinder
{
    Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method);
}
