using System.Net;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The declaration of one Consul RPC method: its name, its routing, and its request and reply codecs. Servers serve it through
/// <see cref="MethodTable"/>, and callers invoke it with <see cref="RpcServices.CallAsync"/>.
/// </summary>
internal abstract class ServiceMethod(string name, MethodRoute route)
{
    private static int s_count;

    /// <summary><c>Service.Method</c>.</summary>
    public string Name => name;

    public MethodRoute Route => route;

    /// <summary>Whether this is a <see cref="WriteMethod{TRequest, TReply}"/>.</summary>
    public virtual bool IsWrite => false;

    public RequestClass RateClass { get; init; } = RequestClass.Read;

    /// <summary>Whether the method never queues. For ACL RPCs, which agents need in order to authorize any request.</summary>
    public bool IsOverloadExempt { get; init; }

    /// <summary>The ACL requirements of the method.</summary>
    public abstract IMethodAccess Permission { get; }

    /// <summary>Whether a fenced server still serves the method, because it diagnoses or recovers the cluster.</summary>
    public bool IsServedWhileFenced { get; init; }

    /// <summary>Whether the method needs no leader, but a server that knows the Raft configuration.</summary>
    public bool NeedsRaftData { get; init; }

    /// <summary>The method's index in dispatch tables.</summary>
    public int Slot { get; } = Interlocked.Increment(ref s_count) - 1;

    /// <summary>Creates the server's network handler, which dispatches to <paramref name="services"/>.</summary>
    /// <param name="overload">Queues expensive requests; null to run all RPCs immediately.</param>
    public abstract RpcMethod OnWire(RpcServices services, SentVersions sent, OverloadGuard? overload, Delegate? inspect);
}

/// <inheritdoc cref="ServiceMethod"/>
/// <param name="scheduling">The thread on which a server runs the handler.</param>
internal class ServiceMethod<TRequest, TReply>(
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

    public RpcEncoder<TRequest> WriteRequest { get; } = writeRequest;

    public RpcDecoder<TRequest> ReadRequest => readRequest;

    public RpcEncoder<RpcResult<TReply>> WriteReply { get; private init; } = writeReply;

    public RpcDecoder<RpcResult<TReply>> ReadReply { get; private init; } = readReply;

    /// <summary>The client stub.</summary>
    public RpcMethodCall<TRequest, RpcResult<TReply>> Call => field ??= new(Name, WriteRequest, ReadReply)
    {
        AddNotices = static (reply, notices) => reply.With(notices),
        GetCallerLeft = static request => (request as OrderedWrite)?.CallerLeft ?? CancellationToken.None,
        MayResend = IsRepeatable,
        MayUseFreeMemory = static request => request is QueryRequest { MayUseFreeMemory: true },
        PrepareResend = HoldTimer.WithoutWait,
    };

    /// <summary>Enables conditional reads, whose replies omit the rows that a client agent holds. Null for other methods.</summary>
    public ConditionalRead<TReply>? Conditional
    {
        get;
        init
        {
            field = value;
            (WriteReply, ReadReply) = (ConditionalRead.WithPatch(WriteReply), ConditionalRead.WithPatch(ReadReply));
        }
    }

    /// <summary>
    /// Selects the results of an <see cref="RpcScheduling.Inline"/> method that are encoded on the thread pool, unless the caller holds
    /// them. Null if there are none.
    /// </summary>
    public Func<TReply, bool>? IsLarge { get; init; }

    /// <summary>Validates a request before it is sent, returning an error or null. Null if the method has no validation.</summary>
    public Func<TRequest, string?>? Check { get; init; }

    /// <summary>
    /// Returns whether a reply holds only data of the cluster peer that the request names. Null if the method rejects
    /// <see cref="QueryRequest.PeerName"/>. Consul 1.10 ignores that field, and replies with local data.
    /// </summary>
    public Func<TReply, string, bool>? MatchesPeer { get; init; }

    /// <summary>
    /// Lets a server redirect a request, such as an ACL RPC, to the datacenter that owns its object, or reject it. Null for methods that
    /// need neither.
    /// </summary>
    public Func<TRequest, PrimaryRouting, RpcResult<TRequest>>? Redirect { get; init; }

    /// <summary>Limits <see cref="Conditional"/> to large results. Null if all results are worth holding.</summary>
    public LargeResultRule<TRequest, TReply>? ConditionalIfLarge { get; init; }

    /// <summary>
    /// Adds the objects that an RPC changes to its audit event. After an error, it receives the reply's default value. Null if the method
    /// is not audited. A method that is routed like a read declares its side effects with this, and is then neither retried nor queued.
    /// </summary>
    public virtual Action<AuditEvent, TRequest, TReply?>? Audit { get; init; }

    /// <summary>Selects the requests of an audited method that change nothing. Null if there are none.</summary>
    public Func<TRequest, bool>? SkipsAudit { get; init; }

    /// <summary>Creates a custom network handler that replaces the default one.</summary>
    public Func<Func<TRequest, ValueTask<RpcResult<TReply>>>, RpcMethod>? Special { get; init; }

    /// <summary>Whether the method is a write that does no harm if it runs twice, so that it is retried like a read.</summary>
    public bool IsRepeatableWrite { get; init; }

    /// <summary>Whether overload protection applies.</summary>
    public bool MayQueue => !IsOverloadExempt && (IsWrite || (Route == MethodRoute.Read && Audit is null));

    /// <summary>Returns the request as a read, which can be retried and canceled, or null if it is not a read.</summary>
    public QueryRequest? AsRead(TRequest request) => IsWrite ? null : request as QueryRequest;

    /// <summary>Returns whether the RPC may be retried when it is unknown whether it ran.</summary>
    public bool IsRepeatable(TRequest request) => IsRepeatableWrite || (Audit is null && AsRead(request) is not null);

    /// <summary>Returns whether the RPC is repeatable and does not block, so that a late reply is a sign of trouble.</summary>
    public bool IsPromptRead(TRequest request) => Audit is null && AsRead(request) is { MinQueryIndex: 0 };

    /// <summary>Returns <see cref="QueryRequest.ExtraHolds"/> for a read that needs the leader, and otherwise 0.</summary>
    public int GetExtraHolds(TRequest request) => Route is MethodRoute.Read or MethodRoute.Leader
        && AsRead(request) is { AllowStale: false, RequireConsistent: false } read ? read.ExtraHolds : 0;

    /// <summary>Returns a request's target datacenter; empty for the local one.</summary>
    public string GetDatacenter(TRequest request) => Route == MethodRoute.Anywhere ? "" : ((IDatacenterRequest)request!).Datacenter;

    /// <summary>Returns the cost of a write that has to queue, otherwise null. <see cref="ExpensiveReads"/> predicts reads.</summary>
    /// <param name="datacenter">The local datacenter. A write to another one queues on its servers.</param>
    public virtual RequestCost? PredictCost(TRequest request, string datacenter) => null;

    public override RpcMethod OnWire(RpcServices services, SentVersions sent, OverloadGuard? overload, Delegate? inspect) =>
        Special?.Invoke(request => ServeAsync(request, services, sent)) ?? new RpcMethod<TRequest, TReply>(
            Name,
            scheduling,
            readRequest,
            (request, cancellation) =>
            {
                if (request is QueryRequest query) query.Cancellation = cancellation;
                else if (request is OrderedWrite ordered) ordered.CallerLeft = cancellation;
                return ServeAsync(request, services, sent);
            },
            WriteReply)
        {
            Admission = overload is not null && MayQueue ? new RpcAdmission<TRequest>(overload, PredictCost) : null,
            Blocks = request => AsRead(request) is { MinQueryIndex: > 0 },
            WatchesCaller = typeof(TRequest).IsAssignableTo(typeof(OrderedWrite)),
            Inspect = (Action<TRequest, IPAddress>?)inspect,
        };

    /// <summary>Serves a request from another agent, and returns the reply to encode.</summary>
    public ValueTask<RpcResult<TReply>> ServeAsync(TRequest request, RpcServices services, SentVersions sent)
    {
        string held = Conditional is null ? "" : AsRead(request)?.HeldVersion ?? "";
        ValueTask<RpcResult<TReply>> running = services.CallAsync(this, request);
        bool mayBeLarge = IsLarge is not null && running.IsCompleted;
        return held.Length == 0 && !mayBeLarge ? running : FinishAsync(running, mayBeLarge, held, sent);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<TReply>> FinishAsync(
        ValueTask<RpcResult<TReply>> running, bool mayBeLarge, string held, SentVersions sent)
    {
        RpcResult<TReply> result = await running;
        if (mayBeLarge && result.Error is null && IsLarge!(result.Value) && Conditional?.IsHeld(result.Value, held, sent) != true)
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        // A forwarded read has its patch already, or consists of newly decoded rows that no later result would share.
        if (held.Length == 0 || result.Meta.Origin == ResultOrigin.Remote) return result;
        return Conditional!.Reduce(result, held, sent, WriteReply);
    }
}
