using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Commands;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Brings calls to a server of another datacenter, which answers them or passes them to its leader. A call goes to the next server
/// when it certainly did not arrive, or when it is a read and its connection broke. Thread safe.
/// </summary>
/// <param name="pool">Connections to the other servers.</param>
/// <param name="hold">For how long a call is repeated after its first failure.</param>
/// <param name="isLocalToken">Whether a token is valid in this datacenter alone.</param>
internal sealed class DatacenterCaller(
    IDatacenterRoutes routes, RpcPool pool, TimeSpan hold, Func<string, bool> isLocalToken, TimeProvider time, ILogger logger)
{
    /// <summary>How long a query waits that names no time.</summary>
    private static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(5);

    private readonly LogPause _logPause = new(time);

    public IDatacenterRoutes Routes => routes;

    public Func<string, bool> IsLocalToken => isLocalToken;

    /// <param name="datacenter">Another one than the own.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, string datacenter)
    {
        QueryRequest? read = method.AsRead(request);
        CancellationToken cancellation = read?.Cancellation ?? CancellationToken.None;
        // The others take who comes with such a token for nobody in particular, and would refuse one that they do not know.
        var asked = (IDatacenterRequest)request!;
        if (isLocalToken(asked.Token)) request = (TRequest)asked.WithoutToken();
        long start = time.GetTimestamp();
        HoldTimer? held = null;
        string? error = null;
        for (int tried = 1; ; tried++)
        {
            RouteChoice choice = routes.Next(datacenter);
            // When the last server has just failed, its error says more than that nobody is left.
            if (choice.Server is not { } server) return RpcResult<TReply>.Fail(error ?? choice.Error!);
            RpcResponse<RpcResult<TReply>> response = await pool.CallAsync(server, method.Call, request, cancellation);
            if (response.IsSuccess) return response.Value;
            error = response.Error!;
            if (response.Outcome == RpcOutcome.Canceled) return RpcResult<TReply>.Fail(error);
            bool isReached = response.Outcome == RpcOutcome.Refused;
            Note(server, method.Name, isReached, error);
            held ??= new HoldTimer(hold, time);
            if (held.Value.IsOver || !CanRepeat(response.Outcome, method.IsRepeatable(request), error))
                return RpcResult<TReply>.Fail(error);
            // A server that answers has lost its own way to the leader, which takes a moment to change.
            if (isReached) await held.Value.PauseAsync(cancellation);
            else if (tried >= choice.Servers) return RpcResult<TReply>.Fail(error);
            if (cancellation.IsCancellationRequested) return RpcResult<TReply>.Fail(error);
            if (read is { MinQueryIndex: > 0 }) read.MaxQueryTime = LeftOf(read.MaxQueryTime, ref start);
        }
    }

    /// <summary>A query that is asked again waits for what is left of its time, since its caller counts from the beginning.</summary>
    private TimeSpan LeftOf(TimeSpan wait, ref long start)
    {
        long now = time.GetTimestamp();
        TimeSpan left = (wait > TimeSpan.Zero ? wait : DefaultWait) - time.GetElapsedTime(start, now);
        start = now;
        return left > TimeSpan.FromMilliseconds(1) ? left : TimeSpan.FromMilliseconds(1);
    }

    private static bool CanRepeat(RpcOutcome outcome, bool isRepeatable, string error) =>
        outcome == RpcOutcome.NotSent || RpcErrors.NeverArrived(error) || (isRepeatable && RpcErrors.IsEofLike(error));

    /// <summary>A server that has lost its own way to the leader may be the only one.</summary>
    private static bool IsWithoutLeader(string error) =>
        error.Contains(RpcErrors.NoLeader, StringComparison.Ordinal) || RpcErrors.NeverArrived(error) || RpcErrors.IsEofLike(error);

    private void Note(RpcServerAddress server, string method, bool isReached, string error)
    {
        if (!isReached)
        {
            routes.NotifyFailed(server);
            if (_logPause.TryTake()) ForwardingLog.DatacenterCallFailed(logger, server.EndPoint, server.Datacenter, method, error);
        }
        else if (IsWithoutLeader(error))
        {
            routes.NotifyUnable(server);
        }
    }
}
