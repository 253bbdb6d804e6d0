using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>Routes the calls that a server gets, by the route in their declaration. Thread safe.</summary>
/// <param name="local">What this server answers when a call stays here.</param>
/// <param name="others">Takes the calls for other datacenters.</param>
/// <param name="acl">Where the objects of access control live.</param>
/// <param name="limiter">Bounds the calls when they are this agent's own; null for those of others.</param>
internal sealed class RoutedMethods(
    MethodTable local, LeaderCaller leader, DatacenterCaller others, PrimaryRouting acl, RpcLimiter? limiter) : IMethodBinder
{
    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
        new Routed<TRequest, TReply>(method, local.Bind(method), leader, others, acl, limiter).CallAsync;

    /// <summary>A method that runs here at once costs little more than without a route.</summary>
    private sealed class Routed<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ValueTask<RpcResult<TReply>>> answer, LeaderCaller leader,
        DatacenterCaller others, PrimaryRouting acl, RpcLimiter? limiter)
    {
        public ValueTask<RpcResult<TReply>> CallAsync(TRequest request)
        {
            if (leader.Route.FenceReason is { } fenced && !method.IsServedWhileFenced) return Fail(fenced);
            if (method.Check?.Invoke(request) is { } fault) return Fail(fault);
            if (limiter is not null && !limiter.TryStart()) return Fail(RpcErrors.RateLimited);
            if (method.Place is { } place)
            {
                RpcResult<TRequest> placed = place(request, acl);
                if (placed.Error is { } refused) return Fail(refused);
                request = placed.Value;
            }

            string datacenter = method.DatacenterOf(request);
            if (!leader.Route.IsOwn(datacenter)) return others.CallAsync(method, request, datacenter);
            return RunsHereNow(request) ? answer(request) : leader.CallAsync(method, request, answer);
        }

        private bool RunsHereNow(TRequest request) => method.Route switch
        {
            MethodRoute.Write => leader.Route.ServesWriteNow,
            MethodRoute.Read => leader.Route.ServesReadNow(method.AsRead(request)!.AllowStale),
            MethodRoute.ReadOfLeader => leader.Route.ServesReadNow(allowStale: false),
            _ => true,
        };

        private static ValueTask<RpcResult<TReply>> Fail(string error) => new(RpcResult<TReply>.Fail(error));
    }
}
