namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The declaration of an RPC that a server serves without a client certificate. An agent cannot work until such an RPC succeeds, so the
/// server handles it without a quorum and exempts it from request limits. The RPCs that its handler makes are routed and limited as usual.
/// </summary>
internal sealed class InsecureMethod<TRequest, TReply> : ServiceMethod<TRequest, TReply>
{
    public InsecureMethod(string name, RpcEncoder<TRequest> writeRequest, RpcDecoder<TRequest> readRequest, ReplyForm<TReply> reply)
        : base(name, MethodRoute.Anywhere, RpcScheduling.ThreadPool, writeRequest, readRequest, reply) => RateClass = RequestClass.Exempt;

    public override required Action<AuditEvent, TRequest, TReply?>? Audit { get; init; }
}
