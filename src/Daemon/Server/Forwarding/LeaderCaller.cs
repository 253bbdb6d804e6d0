using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Sends calls to the current leader, and holds them while there is none. All rules about repeating are here. Thread safe.
/// </summary>
/// <param name="pool">Connections to the other servers.</param>
/// <param name="hold">For how long a call is held and repeated.</param>
/// <param name="stopping">Cancelled when the server stops: held calls then fail at once.</param>
internal sealed class LeaderCaller(LeaderRoute route, RpcPool pool, TimeSpan hold, TimeProvider time, CancellationToken stopping)
{
    public LeaderRoute Route => route;

    /// <summary>Runs a call here or at the leader.</summary>
    /// <param name="answer">Runs it here.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> answer)
    {
        QueryRequest? read = method.AsRead(request);
        bool isRead = read is not null;
        bool isRepeatable = method.IsRepeatable(request);
        CancellationToken cancellation = read?.Cancellation ?? CancellationToken.None;
        var held = new HoldTimer(hold, time);
        while (true)
        {
            RouteStep step = route.Next(isRead);
            if (step.IsHere) return await answer(request);
            string? error = step.Error;
            if (step.Leader is { } leader)
            {
                RpcResponse<RpcResult<TReply>> response = await pool.CallAsync(leader, method.Call, request, cancellation);
                if (response.IsSuccess) return response.Value;
                error = response.Error!;
                if (!CanRepeat(response.Outcome, isRepeatable, error)) return RpcResult<TReply>.Fail(error);
            }

            if (step.IsFinal || held.IsOver || !await PauseAsync(held, cancellation)) return RpcResult<TReply>.Fail(error!);
        }
    }

    /// <summary>The same for a write of an agent without a certificate, which servers take on no other kind of connection.</summary>
    public async ValueTask<RpcResult<TReply>> CallInsecureAsync<TRequest, TReply>(
        RpcMethodCall<TRequest, RpcResult<TReply>> method, TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> answer)
    {
        var held = new HoldTimer(hold, time);
        RouteStep step;
        while ((step = route.Next(isRead: false)).Error is { } error)
        {
            if (step.IsFinal || held.IsOver || !await PauseAsync(held, CancellationToken.None)) return RpcResult<TReply>.Fail(error);
        }

        if (step.Leader is not { } leader) return await answer(request);
        // Such agents repeat their calls themselves.
        RpcResponse<RpcResult<TReply>> response = await InsecureMethods.CallAsync(pool, leader, method, request, time, stopping);
        return response.IsSuccess ? response.Value : RpcResult<TReply>.Fail(response.Error!);
    }

    /// <summary>A call that never left certainly changed nothing, so that it is as safe to repeat as one that found no leader.</summary>
    private static bool CanRepeat(RpcOutcome outcome, bool isRepeatable, string error) =>
        outcome == RpcOutcome.NotSent || RpcErrors.CanRetry(isRepeatable, error);

    /// <summary>False when the caller is gone, so that the call need not be repeated.</summary>
    private async ValueTask<bool> PauseAsync(HoldTimer held, CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
        await held.PauseAsync(ending.Token);
        return !ending.IsCancellationRequested;
    }
}
