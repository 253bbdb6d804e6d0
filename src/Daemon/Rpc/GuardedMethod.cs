using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Enforces a method's declared ACL rule on a server: before the service runs, and again when a blocking query returns. A result that is
/// available immediately and needs no filter costs no allocation.
/// </summary>
internal sealed class GuardedMethod<TRequest, TReply>(
    ServiceMethod<TRequest, TReply> method, Func<TRequest, ResolvedToken, ValueTask<RpcResult<TReply>>> handler, ITokenResolver tokens,
    ILogger logger)
{
    private readonly MethodAccess<TRequest, TReply> _access = method.Access;

    public ValueTask<RpcResult<TReply>> CallAsync(TRequest request)
    {
        if (_access.Exempts is { } exempts && exempts(request)) return handler(request, ResolvedToken.Unchecked);
        ValueTask<ResolvedToken> resolving = tokens.ResolveAsync(((IDatacenterRequest)request!).Token);
        return resolving.IsCompletedSuccessfully ? Invoke(request, resolving.Result) : InvokeLaterAsync(request, resolving);
    }

    private async ValueTask<RpcResult<TReply>> InvokeLaterAsync(TRequest request, ValueTask<ResolvedToken> resolving) =>
        await Invoke(request, await resolving);

    private ValueTask<RpcResult<TReply>> Invoke(TRequest request, ResolvedToken caller)
    {
        if (caller.Error is { } unresolved) return new(RpcResult<TReply>.Fail(unresolved));
        if (_access.HasImportRule) caller = caller.ForCatalog(method.AsRead(request)!.PeerName);
        if (_access.Allows is { } allows && !allows(caller.Authorizer, request))
        {
            bool isBare = _access.DeniedError == AccessErrors.PermissionDenied;
            return new(RpcResult<TReply>.Fail(isBare ? Denial.Evaluate(caller, request, allows) : _access.DeniedError));
        }

        if (_access.Shows is { } shows && !shows(caller.Authorizer, request)) return new(RpcResult<TReply>.Ok(_access.Nothing));
        ValueTask<RpcResult<TReply>> running = _access.IsByService && request is not QueryRequest
            ? WriteAsync(request, caller) : handler(request, caller);
        if (running.IsCompletedSuccessfully) return _access.Filter is null ? running : new(Filter(running.Result, caller));
        bool isBlocking = request is QueryRequest { MinQueryIndex: > 0 } && method.IsRepeatable(request);
        if (isBlocking) return ReauthorizeAsync(request, caller, running);
        return _access.Filter is null ? running : FilterLaterAsync(running, caller);
    }

    /// <summary>
    /// Runs a write whose service checks permissions itself. The write cannot be rerun to explain a denial, so its permission checks are
    /// recorded as it runs.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<TReply>> WriteAsync(TRequest request, ResolvedToken caller)
    {
        var denial = new Denial();
        RpcResult<TReply> result = await handler(request, caller.WithDenialRecorder(denial));
        return result.Error == AccessErrors.PermissionDenied ? RpcResult<TReply>.Fail(denial.TextFor(caller)) : result;
    }

    /// <summary>
    /// Delivers a blocking query's result only if the token's permissions did not change while the query waited. Otherwise the result
    /// is discarded, and the request runs again without blocking, under the current permissions.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<TReply>> ReauthorizeAsync(
        TRequest request, ResolvedToken caller, ValueTask<RpcResult<TReply>> running)
    {
        RpcResult<TReply> result = await running;
        QueryRequest query = method.AsRead(request)!;
        ResolvedToken current = await tokens.ResolveAsync(query.Token);
        return current.PermissionsVersion == caller.PermissionsVersion
            ? Filter(result, caller) : await Invoke((TRequest)(object)query.CopyWithoutBlocking(), current);
    }

    private async ValueTask<RpcResult<TReply>> FilterLaterAsync(ValueTask<RpcResult<TReply>> running, ResolvedToken caller) =>
        Filter(await running, caller);

    private RpcResult<TReply> Filter(in RpcResult<TReply> result, ResolvedToken caller)
    {
        if (_access.Filter is not { } filter || result.Error is not null || result.Meta.NotModified) return result;
        TReply visible = new AclFilter<TReply>(filter, caller, logger).Apply(result.Value, out bool isFiltered);
        return ReferenceEquals(visible, result.Value)
            ? result : RpcResult<TReply>.Ok(visible, result.Meta with { FilteredByAcls = isFiltered || result.Meta.FilteredByAcls });
    }
}
