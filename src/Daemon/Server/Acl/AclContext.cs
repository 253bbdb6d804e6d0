using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>The dependencies shared by the ACL services. Thread safe.</summary>
/// <param name="Others">Forwards writes that turn out to belong to the primary datacenter.</param>
internal sealed record AclContext(IServerContext Server, BlockingQuery Queries, CommandProposer Commands, DatacenterCaller Others)
{
    /// <summary>Generates random IDs.</summary>
    public Func<string> RandomId { get; init; } = static () => Guid.NewGuid().ToString();

    public PrimaryRouting Routing => Server.Acl;

    public ClusterState State => Server.Store.Current;

    public GoTime Now => GoTime.From(Server.Time.GetUtcNow().UtcDateTime);

    /// <summary>Returns a timing metric for a write RPC.</summary>
    public IMetricSeries Series(string name) => Server.Metrics.Series(MetricKind.Sample, name);

    /// <summary>Generates an ID that no token uses as its accessor or secret.</summary>
    public string NewTokenId() => NewId(static (state, id) => !IsTokenId(state, id));

    /// <summary>Returns whether a token uses the ID as its accessor or secret.</summary>
    public static bool IsTokenId(ClusterState state, string id) =>
        state.AclTokenByAccessor(id, null).Value is not null || state.AclTokenBySecret(id, null).Value is not null;

    /// <summary>Generates an ID that is unused and not reserved.</summary>
    public string NewId(Func<ClusterState, string, bool> isFree)
    {
        while (true)
        {
            string id = RandomId();
            if (!AclNames.IsReserved(id) && isFree(State, id)) return id;
        }
    }

    /// <summary>Applies a command through Raft. Returns the error, or null on success.</summary>
    public async ValueTask<string?> ApplyAsync<T>(T request, WriteAttempt attempt = default)
        where T : class, ICommandRequest => ProposalError.Describe(await Commands.ProposeAsync(request, attempt));

    /// <summary>Forwards a write that turns out to concern a global token. The request must name the primary datacenter.</summary>
    public ValueTask<RpcResult<TReply>> ForwardAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        string? error = WriteRetry.LeaveDatacenter(ref request)
            ?? Server.FindOutdated(Routing.Primary)?.Check(request, method.WriteRequest, Routing.Primary);
        return error is null ? Others.CallAsync(method, request, Routing.Primary) : new(RpcResult<TReply>.Fail(error));
    }
}
