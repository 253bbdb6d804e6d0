using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Makes the RPC of an HTTP write as its method declares: derives the write ID from an idempotency key, queues an expensive write, and
/// reports the leader's <see cref="WriteNotices"/> in the response headers.
/// </summary>
internal static class WriteRequests
{
    public const string ReplayedHeader = "Idempotent-Replayed";

    private const string KeyIgnored =
        $"{IdempotencyKey.Header} is ignored because the cluster is below state level 2; see \"consul-fast operator raft raise-level\"";

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public static async ValueTask<RpcResult<TReply>> WriteAsync<TRequest, TReply>(
        this RpcServices services, HttpExchange exchange, WriteMethod<TRequest, TReply> method, TRequest request)
        where TRequest : IDatacenterRequest
    {
        if (request is IIdentifiedWrite write && method.IgnoresIdempotencyKey?.Invoke(request) != true
            && exchange.IdentifyWrite(method.Credential?.Invoke(request)) is { } id)
            request = (TRequest)write.WithWriteId(id);
        if (request is OrderedWrite ordered && exchange.Options.Acl.Enabled) ordered.CallerLeft = exchange.Aborted;
        RequestCost? cost = method.PredictCost(request, exchange.Options.Datacenter);
        if (method.MeasureValues is not null && exchange.MustQueue(request, cost) && !await exchange.TryEnterQueueAsync(request, cost))
            return RpcResult<TReply>.Fail(RpcErrors.ClientOverload);
        RpcResult<TReply> result = await services.CallAsync(method, request);
        bool isUnsupported = result.Error is { } error && RpcErrors.IsStateLevel(error, WriteId.FeatureName);
        if (isUnsupported && request is IIdentifiedWrite { WriteId.HasKey: true } keyed)
            result = await services.CallAsync(method, (TRequest)keyed.WithWriteId(null));
        WriteNotices notices = result.Meta.Notices;
        if (notices.IsReplayed) exchange.Headers[ReplayedHeader] = "true";
        if (notices.RaisedLevel > 0) exchange.WarnOfStateLevel(StateFeature.DescribeRaise(notices.RaisedLevel));
        if ((isUnsupported || notices.IsKeyIgnored) && exchange.Headers.Remove(IdempotencyKey.Header)) exchange.Warn(KeyIgnored);
        return result;
    }
}
