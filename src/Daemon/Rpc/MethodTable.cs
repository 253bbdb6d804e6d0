using System.Net;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Telemetry.Traffic;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The RPC methods served by this process, with each handler wrapped in the ACL checks that its method declares. Must be fully populated
/// before use.
/// </summary>
/// <param name="tokens">Resolves tokens to their permissions; null to allow everything.</param>
internal sealed class MethodTable(ITokenResolver? tokens = null, ILogger? logger = null) : IMethodBinder
{
    private readonly ITokenResolver _tokens = tokens ?? OpenAccess.Instance;
    private readonly ILogger _logger = logger ?? NullLogger.Instance;
    private readonly Dictionary<ServiceMethod, Delegate> _handlers = [];

    /// <summary>The handlers of the methods that have ACL checks, without those checks.</summary>
    private readonly Dictionary<ServiceMethod, Delegate> _unguarded = [];

    private readonly Dictionary<ServiceMethod, Delegate> _inspectors = [];

    public IReadOnlyCollection<ServiceMethod> Methods => _handlers.Keys;

    public MethodTable Serve<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ValueTask<RpcResult<TReply>>> handler)
    {
        if (!_tokens.IsEnabled || method.Access.IsOpen)
        {
            _handlers.Add(method, handler);
            return this;
        }

        if (method.Access.IsByService) throw new InvalidOperationException($"{method.Name} has to look at its caller.");
        return Guard(method, (request, _) => handler(request));
    }

    /// <summary>Registers a method whose service checks the caller's permissions itself.</summary>
    public MethodTable Serve<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ResolvedToken, ValueTask<RpcResult<TReply>>> handler)
    {
        if (_tokens.IsEnabled) return Guard(method, handler);
        Func<TRequest, ValueTask<RpcResult<TReply>>> open = request => handler(request, ResolvedToken.Unchecked);
        _handlers.Add(method, open);
        return this;
    }

    /// <summary>Registers a method whose service narrows the result, and therefore has to apply the declared ACL filter first.</summary>
    public MethodTable ServeNarrowed<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, AclFilter<TReply>, ValueTask<RpcResult<TReply>>> handler)
    {
        Func<ReplyFilter, TReply, TReply> filter =
            method.Access.Filter ?? throw new InvalidOperationException($"{method.Name} declares no ACL filter.");
        return Serve(method, (request, caller) => handler(request, new AclFilter<TReply>(filter, caller, _logger)));
    }

    /// <summary>Lets a function see each request that arrives over the network, with its caller's address, before it is routed.</summary>
    public void Inspect<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, Action<TRequest, IPAddress> inspect) =>
        _inspectors.Add(method, inspect);

    /// <summary>Builds the registry that serves these methods over the network, dispatching through <paramref name="services"/>.</summary>
    /// <param name="time">Expires the result versions that are remembered for conditional reads.</param>
    /// <param name="sampler">Counts RPCs while a <c>/v1/agent/top</c> request is active; null to disable counting.</param>
    /// <param name="overload">Queues expensive requests; null to run all RPCs immediately.</param>
    public RpcRegistry OnWire(RpcServices services, TimeProvider time, RequestSampler? sampler = null, OverloadGuard? overload = null)
    {
        var registry = new RpcRegistry();
        var sent = new SentVersions(time);
        foreach (ServiceMethod method in _handlers.Keys)
        {
            RpcMethod handler = method.OnWire(services, sent, overload, _inspectors.GetValueOrDefault(method));
            registry.Add(sampler is null ? handler : new WatchedMethod(handler, sampler, overload));
        }

        return registry;
    }

    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
        _handlers.TryGetValue(method, out Delegate? reply)
            ? (Func<TRequest, ValueTask<RpcResult<TReply>>>)reply
            : throw new InvalidOperationException($"{method.Name} is not served here.");

    /// <summary>Returns a method's handler, whose ACL checks get the caller from <paramref name="callers"/> instead.</summary>
    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, ITokenResolver callers) =>
        _unguarded.GetValueOrDefault(method) is Func<TRequest, ResolvedToken, ValueTask<RpcResult<TReply>>> handler
            ? new GuardedMethod<TRequest, TReply>(method, handler, callers, _logger).CallAsync : Bind(method);

    private MethodTable Guard<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ResolvedToken, ValueTask<RpcResult<TReply>>> handler)
    {
        Func<TRequest, ValueTask<RpcResult<TReply>>> guarded =
            new GuardedMethod<TRequest, TReply>(method, handler, _tokens, _logger).CallAsync;
        _handlers.Add(method, guarded);
        _unguarded.Add(method, handler);
        return this;
    }
}
