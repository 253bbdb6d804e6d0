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
    private readonly Dictionary<ServiceMethod, Delegate> _answers = [];

    public IReadOnlyCollection<ServiceMethod> Methods => _answers.Keys;

    public MethodTable Serve<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ValueTask<RpcResult<TReply>>> answer)
    {
        if (!_tokens.IsEnabled || method.Access.IsOpen)
        {
            _answers.Add(method, answer);
            return this;
        }

        if (method.Access.IsByService) throw new InvalidOperationException($"{method.Name} has to look at its caller.");
        return Guard(method, (request, _) => answer(request));
    }

    /// <summary>Registers a method whose service checks the caller's permissions itself.</summary>
    public MethodTable Serve<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ResolvedToken, ValueTask<RpcResult<TReply>>> answer)
    {
        if (_tokens.IsEnabled) return Guard(method, answer);
        Func<TRequest, ValueTask<RpcResult<TReply>>> open = request => answer(request, ResolvedToken.Unchecked);
        _answers.Add(method, open);
        return this;
    }

    /// <summary>Registers a method whose service narrows the result, and therefore has to apply the declared ACL filter first.</summary>
    public MethodTable ServeNarrowed<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, AclFilter<TReply>, ValueTask<RpcResult<TReply>>> answer)
    {
        Func<ReplyFilter, TReply, TReply> filter =
            method.Access.Filter ?? throw new InvalidOperationException($"{method.Name} declares no ACL filter.");
        return Serve(method, (request, caller) => answer(request, new AclFilter<TReply>(filter, caller, _logger)));
    }

    /// <summary>Builds the registry that serves these methods over the network, dispatching through <paramref name="services"/>.</summary>
    /// <param name="time">Expires the result versions that are remembered for conditional reads.</param>
    /// <param name="watch">Counts RPCs while a <c>/v1/agent/top</c> request is active; null to disable counting.</param>
    /// <param name="overload">Queues expensive requests; null to run all RPCs immediately.</param>
    public RpcRegistry OnWire(RpcServices services, TimeProvider time, RequestWatch? watch = null, OverloadGuard? overload = null)
    {
        var registry = new RpcRegistry();
        var sent = new SentVersions(time);
        foreach (ServiceMethod method in _answers.Keys)
        {
            RpcMethod handler = method.OnWire(services, sent, overload);
            registry.Add(watch is null ? handler : new WatchedMethod(handler, watch, overload));
        }

        return registry;
    }

    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
        _answers.TryGetValue(method, out Delegate? answer)
            ? (Func<TRequest, ValueTask<RpcResult<TReply>>>)answer
            : throw new InvalidOperationException($"{method.Name} is not served here.");

    private MethodTable Guard<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ResolvedToken, ValueTask<RpcResult<TReply>>> answer)
    {
        Func<TRequest, ValueTask<RpcResult<TReply>>> guarded =
            new GuardedMethod<TRequest, TReply>(method, answer, _tokens, _logger).CallAsync;
        _answers.Add(method, guarded);
        return this;
    }
}
