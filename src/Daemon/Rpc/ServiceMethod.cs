using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// One method of Consul's RPC services, declared once: its name, which server answers it, and the codecs of both sides. Servers
/// serve it with <see cref="MethodTable"/>; <see cref="RpcServices.CallAsync"/> calls it.
/// </summary>
internal abstract class ServiceMethod(string name, MethodRoute route)
{
    private static int s_count;

    /// <summary><c>Service.Method</c>.</summary>
    public string Name => name;

    public MethodRoute Route => route;

    /// <summary>What a caller's token must allow.</summary>
    public abstract IMethodAccess Permission { get; }

    /// <summary>Why client agents do not send it; null when they do.</summary>
    public string? ClientError { get; init; }

    /// <summary>A fenced server still serves it, because it diagnoses or recovers the cluster.</summary>
    public bool IsServedWhileFenced { get; init; }

    /// <summary>Its place in tables of methods.</summary>
    public int Slot { get; } = Interlocked.Increment(ref s_count) - 1;

    /// <summary>The server's side on the wire, answered by <paramref name="services"/>.</summary>
    public abstract RpcMethod OnWire(RpcServices services);
}

/// <inheritdoc cref="ServiceMethod"/>
/// <param name="scheduling">Where a server runs it.</param>
internal sealed class ServiceMethod<TRequest, TReply>(
    string name,
    MethodRoute route,
    RpcScheduling scheduling,
    RpcEncoder<TRequest> writeRequest,
    RpcDecoder<TRequest> readRequest,
    RpcEncoder<RpcResult<TReply>> writeReply,
    RpcDecoder<RpcResult<TReply>> readReply) : ServiceMethod(name, route)
{
    public ServiceMethod(
        string name,
        MethodRoute route,
        RpcScheduling scheduling,
        RpcEncoder<TRequest> writeRequest,
        RpcDecoder<TRequest> readRequest,
        ReplyForm<TReply> reply)
        : this(name, route, scheduling, writeRequest, readRequest, reply.Write, reply.Read)
    {
    }

    /// <inheritdoc cref="ServiceMethod.Permission"/>
    public required MethodAccess<TRequest, TReply> Access { get; init; }

    public override IMethodAccess Permission => Access;

    public RpcEncoder<TRequest> WriteRequest => writeRequest;

    public RpcDecoder<TRequest> ReadRequest => readRequest;

    public RpcEncoder<RpcResult<TReply>> WriteReply => writeReply;

    public RpcDecoder<RpcResult<TReply>> ReadReply => readReply;

    /// <summary>The caller's side.</summary>
    public RpcMethodCall<TRequest, RpcResult<TReply>> Call { get; } = new(name, writeRequest, readReply);

    /// <summary>Refuses a request before it is sent anywhere; null when all are allowed.</summary>
    public Func<TRequest, string?>? Check { get; init; }

    /// <summary>
    /// For calls about access control: the request as a server passes it on, to the datacenter where its object lives, or why it
    /// does not. Null for all other calls.
    /// </summary>
    public Func<TRequest, PrimaryRouting, RpcResult<TRequest>>? Place { get; init; }

    /// <summary>Goes by the route of a read but does something each time it runs.</summary>
    public bool HasEffect { get; init; }

    /// <summary>Takes the place of the usual way from the wire to the answer.</summary>
    public Func<Func<TRequest, ValueTask<RpcResult<TReply>>>, RpcMethod>? Special { get; init; }

    /// <summary>The call as a read, which may be repeated and cancelled; null for all others.</summary>
    public QueryRequest? AsRead(TRequest request) => Route == MethodRoute.Write ? null : request as QueryRequest;

    /// <summary>Whether a call may run again when it is unknown whether it ran.</summary>
    public bool IsRepeatable(TRequest request) => !HasEffect && AsRead(request) is not null;

    /// <summary>The datacenter that a request is meant for, empty for the own one.</summary>
    public string DatacenterOf(TRequest request) => Route == MethodRoute.Anywhere ? "" : ((IDatacenterRequest)request!).Datacenter;

    public override RpcMethod OnWire(RpcServices services) => Special?.Invoke(request => services.CallAsync(this, request))
        ?? new RpcMethod<TRequest, TReply>(
            Name,
            scheduling,
            readRequest,
            (request, stopping) =>
            {
                if (request is QueryRequest query) query.Cancellation = stopping;
                return services.CallAsync(this, request);
            },
            writeReply);
}
