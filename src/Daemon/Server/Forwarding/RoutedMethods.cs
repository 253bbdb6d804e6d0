using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>Routes a server's incoming RPCs according to the route declared by each method. Thread safe.</summary>
/// <param name="local">The handlers for RPCs that run on this server.</param>
/// <param name="others">Forwards RPCs to other datacenters.</param>
/// <param name="acl">Determines which datacenter stores an ACL object.</param>
/// <param name="limiter">Rate limits this agent's own RPCs. Null when routing RPCs from other agents.</param>
/// <param name="requests">Rate limits all RPCs that this server receives.</param>
/// <param name="follower">Serves blocking queries while this server is not the leader. Null to forward them.</param>
/// <param name="relay">Passes on the methods that need Raft data while this server has none. Null to handle them here.</param>
internal sealed class RoutedMethods(
    MethodTable local, LeaderCaller leader, DatacenterCaller others, PrimaryRouting acl, RpcLimiter? limiter, RequestLimiter requests,
    FollowerQueries? follower = null, EmptyServerRelay? relay = null) : IMethodBinder
{
    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method)
    {
        Func<TRequest, ValueTask<RpcResult<TReply>>> service = local.Bind(method);
        if (method.NeedsRaftData && relay is not null) service = relay.Wrap(method, service);
        Func<TRequest, ValueTask<RpcResult<TReply>>> handler = leader.Route.Writes.Wrap(method, service);
        return new Routed<TRequest, TReply>(
            method, handler, leader.Route.Writes.Wrap(method, service, RerouteAsync), leader, others, acl, limiter, requests,
            FollowerQueries.Supports(method) ? follower : null).CallAsync;

        ValueTask<RpcResult<TReply>> RerouteAsync(TRequest request) =>
            leader.Route.CheckForwarding(request, method.WriteRequest, datacenter: "") is { } dropped
                ? new(RpcResult<TReply>.Fail(dropped)) : leader.CallAsync(method, request, handler);
    }

    /// <summary>Routes one method. Adds little overhead to an RPC that runs locally without waiting.</summary>
    /// <param name="direct">Like the handler, but passes a write on if this server loses leadership before logging it.</param>
    private sealed class Routed<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ValueTask<RpcResult<TReply>>> handler,
        Func<TRequest, ValueTask<RpcResult<TReply>>> direct, LeaderCaller leader,
        DatacenterCaller others, PrimaryRouting acl, RpcLimiter? limiter, RequestLimiter requests, FollowerQueries? follower)
    {
        private SharedBlockingQueries<TRequest, TReply>? _shared;
        private Func<TRequest, ValueTask<RpcResult<TReply>>>? _forwardShared;

        public ValueTask<RpcResult<TReply>> CallAsync(TRequest request)
        {
            if (leader.Route.FenceReason is { } fenced && !method.IsServedWhileFenced) return Fail(fenced);
            if (method.Check?.Invoke(request) is { } error) return Fail(error);
            if (limiter is not null && !limiter.TryStart()) return Fail(RpcErrors.RateLimited);
            if (requests.Admit(method.RateClass, method.Name) is { } exceeded) return Fail(exceeded);
            if (method.Redirect is { } routing)
            {
                RpcResult<TRequest> placed = routing(request, acl);
                if (placed.Error is { } rejection) return Fail(rejection);
                request = placed.Value;
            }

            string datacenter = method.GetDatacenter(request);
            bool isOwn = leader.Route.IsOwn(datacenter);
            // With an ID, even the leader's own write is retried if leadership is lost.
            if (isOwn && method.IsWrite && request is IIdentifiedWrite write
                && (write.WriteId is null ? leader.Route.AddsWriteIds : leader.Route.RetainsWriteResults))
                return leader.CallAsync(method, write.WriteId is null ? WriteRetry.AddId<TRequest>(write) : request, handler);
            if (isOwn && RunsHereNow(request) && !FollowsLeadership(request)) return direct(request);
            if (!isOwn && WriteRetry.LeaveDatacenter(ref request) is { } unknown) return Fail(unknown);
            if (method.IsWrite && leader.Route.CheckForwarding(request, method.WriteRequest, datacenter) is { } dropped)
                return Fail(dropped);
            return isOwn && follower is not null && follower.Accepts(method.AsRead(request)!)
                ? follower.ServeAsync(request, handler, _forwardShared ??= ForwardShared) : ForwardShared(request);
        }

        private ValueTask<RpcResult<TReply>> ForwardShared(TRequest request)
        {
            // This agent's own callers may cancel their queries and modify the results, so they share nothing.
            if (limiter is not null) return Forward(request);
            return (_shared ??= new(method, Forward, leader.Route.LimitQueryTime, leader.Route.Timers)).ForwardAsync(request);
        }

        private ValueTask<RpcResult<TReply>> Forward(TRequest request)
        {
            string datacenter = method.GetDatacenter(request);
            return leader.Route.IsOwn(datacenter)
                ? leader.CallAsync(method, request, handler) : others.CallAsync(method, request, datacenter);
        }

        /// <summary>
        /// Selects the RPCs that often outlast this server's leadership, and then continue on the next leader. Other agents resend their
        /// consistent blocking queries themselves.
        /// </summary>
        private bool FollowsLeadership(TRequest request) =>
            method.IsRepeatableWrite || (limiter is not null && method.AsRead(request) is { RequireConsistent: true, MinQueryIndex: > 0 });

        private bool RunsHereNow(TRequest request) => method.Route switch
        {
            MethodRoute.Read => leader.Route.ServesReadNow(method.AsRead(request)!.AllowStale),
            MethodRoute.Leader => method.IsWrite ? leader.Route.ServesWriteNow : leader.Route.ServesReadNow(allowStale: false),
            _ => true,
        };

        private static ValueTask<RpcResult<TReply>> Fail(string error) => new(RpcResult<TReply>.Fail(error));
    }
}
