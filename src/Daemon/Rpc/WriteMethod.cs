using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>The declaration of a write RPC. Only the leader handles it, and it is retried only if that cannot apply it twice.</summary>
internal sealed class WriteMethod<TRequest, TReply> : ServiceMethod<TRequest, TReply>
    where TRequest : IDatacenterRequest
{
    public WriteMethod(
        string name, RpcScheduling scheduling, RpcEncoder<TRequest> writeRequest, RpcDecoder<TRequest> readRequest, ReplyForm<TReply> reply)
        : base(name, MethodRoute.Leader, scheduling, writeRequest, readRequest, reply) => RateClass = RequestClass.Write;

    public override bool IsWrite => true;

    public override required Action<AuditEvent, TRequest, TReply?>? Audit { get; init; }

    /// <summary>Returns the total size of a request's values. Null if no request is large enough to delay other writes.</summary>
    public Func<TRequest, long>? MeasureValues { get; init; }

    /// <summary>Selects the <see cref="IIdentifiedWrite"/> requests that are safe to repeat, so that no result is retained.</summary>
    public Func<TRequest, bool>? IgnoresIdempotencyKey { get; init; }

    /// <summary>Returns the secret that an idempotency key belongs to. Null if that is the caller's token.</summary>
    public Func<TRequest, string?>? Credential { get; init; }

    public override RequestCost? PredictCost(TRequest request, string datacenter) =>
        MeasureValues?.Invoke(request) is >= RequestCost.WriteBytesMin and long bytes
        && (request.Datacenter.Length == 0 || request.Datacenter == datacenter)
            ? new RequestCost(RequestKind.Write, bytes) : null;
}
