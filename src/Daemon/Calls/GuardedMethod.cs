using Consul.Fast.Daemon.Access;
using Consul.Fast.Storage.Commands;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Calls;

/// <summary>
/// Asks for the caller's rights around one method's answer. An answer that is at hand and needs no filter costs no allocation.
/// </summary>
internal sealed class GuardedMethod<TRequest, TReply>(
    MethodAccess<TRequest, TReply> access, Func<TRequest, ResolvedToken, ValueTask<RpcResult<TReply>>> answer, ITokenResolver tokens,
    ILogger logger)
{
    public ValueTask<RpcResult<TReply>> CallAsync(TRequest request)
    {
        if (access.Exempts is { } exempts && exempts(request)) return answer(request, ResolvedToken.Unchecked);
        ValueTask<ResolvedToken> resolving = tokens.ResolveAsync(((IDatacenterRequest)request!).Token);
        return resolving.IsCompletedSuccessfully ? Answer(request, resolving.Result) : AnswerLaterAsync(request, resolving);
    }

    private async ValueTask<RpcResult<TReply>> AnswerLaterAsync(TRequest request, ValueTask<ResolvedToken> resolving) =>
        await Answer(request, await resolving);

    private ValueTask<RpcResult<TReply>> Answer(TRequest request, ResolvedToken caller)
    {
        if (caller.Error is { } unresolved) return new(RpcResult<TReply>.Fail(unresolved));
        if (access.Allows is { } allows && !allows(caller.Authorizer, request))
        {
            bool isBare = access.Refusal == AccessErrors.PermissionDenied;
            return new(RpcResult<TReply>.Fail(isBare ? Denial.Of(caller, request, allows) : access.Refusal));
        }

        if (access.Shows is { } shows && !shows(caller.Authorizer, request)) return new(RpcResult<TReply>.Ok(access.Nothing));
        ValueTask<RpcResult<TReply>> running = access.IsByService && request is not QueryRequest
            ? WriteAsync(request, caller) : answer(request, caller);
        if (access.Filter is null) return running;
        return running.IsCompletedSuccessfully ? new(Filter(running.Result, caller)) : FilterLaterAsync(request, running);
    }

    /// <summary>A service that decides itself cannot be asked twice, so what it asks for is noted while it runs.</summary>
    private async ValueTask<RpcResult<TReply>> WriteAsync(TRequest request, ResolvedToken caller)
    {
        var denial = new Denial();
        RpcResult<TReply> result = await answer(request, caller.Telling(denial));
        return result.Error == AccessErrors.PermissionDenied ? RpcResult<TReply>.Fail(denial.TextFor(caller)) : result;
    }

    /// <summary>The rights may have changed while the query waited.</summary>
    private async ValueTask<RpcResult<TReply>> FilterLaterAsync(TRequest request, ValueTask<RpcResult<TReply>> running)
    {
        string secret = ((IDatacenterRequest)request!).Token;
        RpcResult<TReply> result = await running;
        ResolvedToken caller = await tokens.ResolveAsync(secret);
        return caller.Error is { } unresolved ? RpcResult<TReply>.Fail(unresolved) : Filter(result, caller);
    }

    private RpcResult<TReply> Filter(in RpcResult<TReply> result, ResolvedToken caller)
    {
        if (result.Error is not null || result.Meta.NotModified) return result;
        var filter = new ReplyFilter(caller.Authorizer, logger);
        TReply shown = access.Filter!(filter, result.Value);
        if (ReferenceEquals(shown, result.Value)) return result;
        // Who has no token is not told that there is more.
        return RpcResult<TReply>.Ok(shown, result.Meta with { FilteredByAcls = filter.HasHidden && !caller.IsAnonymous });
    }
}
