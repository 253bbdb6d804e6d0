using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// The <c>Session</c> RPC endpoint, which validates session requests on the leader and maintains the TTL timers. Thread safe.
/// </summary>
internal sealed class SessionService(
    IServerContext server, BlockingQuery queries, CommandProposer commands, ISessionTimers timers)
{
    private const string ApplyPrefix = "apply failed: ";
    private const string LookupPrefix = "failed session lookup: index error: ";

    private static readonly TimeSpan TtlMax = TimeSpan.FromHours(24);

    private readonly IMetricSeries _applied = server.Metrics.Series(MetricKind.Sample, "session.apply");
    private readonly IMetricSeries _renewed = server.Metrics.Series(MetricKind.Sample, "session.renew");

    public void AddTo(MethodTable table) => table
        .Serve(SessionMethods.Apply, ApplyAsync)
        .Serve(SessionMethods.Get, GetAsync)
        .Serve(SessionMethods.List, ListAsync)
        .Serve(SessionMethods.NodeSessions, NodeSessionsAsync)
        .Serve(SessionMethods.Renew, RenewAsync);

    private async ValueTask<RpcResult<string>> ApplyAsync(SessionRequest request, ResolvedToken caller)
    {
        long start = Stopwatch.GetTimestamp();
        if (Check(request) is { } problem) return RpcResult<string>.Fail(problem);
        string? node = FindNode(request);
        if (node is null)
        {
            // Destroying an unknown session needs no permission, so it must not reach the log. A deposed leader may not know the session.
            if (await queries.Gate.ConfirmAsync() is { } unconfirmed) return RpcResult<string>.Fail(unconfirmed);
            if ((node = FindNode(request)) is null) return SkipDestroy(request);
        }

        bool create = request.Op == SessionRequest.Create;
        bool isAllowed = create
            ? new CatalogAuthorization(caller.Authorizer, server.Store.Current).MayWriteNode(node, AccessResource.Session)
            : caller.Authorizer.MayWrite(AccessResource.Session, node);
        if (!isAllowed) return RpcResult<string>.Fail(AccessErrors.PermissionDenied);
        if (create) request = request with { Session = Complete(request.Session) };
        ProposalResult result = await commands.ProposeAsync(request);
        _applied.RecordSince(start);
        if (ProposalError.Describe(result) is { } error) return RpcResult<string>.Fail(ApplyPrefix + error);
        if (!create)
        {
            timers.Clear(request.Session.Id);
            return RpcResult<string>.Ok("");
        }

        // A retry receives the session of its first attempt, which may have ended since.
        string id = (string)result.Value!;
        if (server.Store.Current.Session(id, watches: null).Value is { } session) timers.Reset(session);
        return RpcResult<string>.Ok(id);
    }

    private ValueTask<RpcResult<Session?>> GetAsync(SessionSpecificRequest request) =>
        queries.RunAsync(request, request, Get, BlockingQuery.AlwaysShort);

    private ValueTask<RpcResult<IReadOnlyList<Session>>> ListAsync(SessionSpecificRequest request) => queries.RunAsync(
        request,
        0,
        static (ClusterState state, int _, WatchSet? watches) => Found(state.Sessions(watches)));

    private ValueTask<RpcResult<IReadOnlyList<Session>>> NodeSessionsAsync(NodeSpecificRequest request) => queries.RunAsync(
        request,
        request.Node,
        static (ClusterState state, string node, WatchSet? watches) =>
            Found(state.NodeSessions(node, watches)));

    private ValueTask<RpcResult<Session?>> RenewAsync(SessionSpecificRequest request, ResolvedToken caller) =>
        new(Renew(request, caller.Authorizer));

    private RpcResult<Session?> Renew(SessionSpecificRequest request, Authorizer authorizer)
    {
        long start = Stopwatch.GetTimestamp();
        QueryOutcome<Session?> found = Get(server.Store.Current, request, null);
        if (found.Error is not null) return RpcResult<Session?>.Fail(found.Error);
        if (found.Value is not null && !authorizer.MayWrite(AccessResource.Session, found.Value.Node))
            return RpcResult<Session?>.Fail(AccessErrors.PermissionDenied);
        if (found.Value is not null) timers.Reset(found.Value);
        _renewed.RecordSince(start);
        // As in Consul, the reply has no leader metadata, because only the leader handles renewals.
        return RpcResult<Session?>.Ok(found.Value, new QueryMeta(found.Index, TimeSpan.Zero, knownLeader: false));
    }

    /// <summary>Returns the node on which the operation needs permission, or null if it destroys a session that does not exist.</summary>
    private string? FindNode(SessionRequest request) => request.Op == SessionRequest.Destroy
        ? server.Store.Current.Session(request.Session.Id, watches: null).Value?.Node : request.Session.Node;

    /// <summary>Completes the destruction of an unknown session, unless its idempotency key belongs to a different request.</summary>
    private RpcResult<string> SkipDestroy(SessionRequest request) =>
        commands.FindResult(request) is { } first && ProposalError.Describe(first) is { } error
            ? RpcResult<string>.Fail(ApplyPrefix + error) : RpcResult<string>.Ok("");

    private static QueryOutcome<IReadOnlyList<Session>> Found(QueryResult<IReadOnlyList<Session>> found) =>
        new(found.Index, Unset.IfEmpty(found.Value));

    private static QueryOutcome<Session?> Get(ClusterState state, SessionSpecificRequest request, WatchSet? watches)
    {
        if (UuidText.Check(request.SessionId) is { } error) return QueryOutcome<Session?>.Fail(LookupPrefix + error);
        QueryResult<Session?> found = state.Session(request.SessionId, watches);
        return new QueryOutcome<Session?>(found.Index, found.Value, NotFound: found.Value is null);
    }

    private string? Check(SessionRequest request)
    {
        Session session = request.Session;
        if (request.Op == SessionRequest.Destroy)
        {
            if (session.Id.Length == 0) return "Must provide ID";
            return UuidText.Check(session.Id) is { } error ? ApplyPrefix + LookupPrefix + error : null;
        }

        if (request.Op != SessionRequest.Create) return null;
        if (session.Node.Length == 0) return "Must provide Node";
        if (session.Behavior is not ("" or SessionBehaviors.Release or SessionBehaviors.Delete))
            return $"Invalid Behavior setting '{session.Behavior}'";
        return CheckTtl(session.Ttl);
    }

    private string? CheckTtl(string text)
    {
        if (text.Length == 0) return null;
        if (!GoDuration.TryParse(text, out long ttl, out string error)) return $"Session TTL '{text}' invalid: {error}";
        TimeSpan minimum = server.Config.Server.SessionTtlMin;
        if (ttl == 0 || (ttl >= GoDuration.ToNanoseconds(minimum) && ttl <= GoDuration.ToNanoseconds(TtlMax))) return null;
        return $"Invalid Session TTL '{ttl}', must be between [{GoDuration.Format(minimum)}={GoDuration.Format(TtlMax)}]";
    }

    /// <summary>Fills in the values that must be identical on all replicas: the default behavior and an unused ID.</summary>
    private Session Complete(Session session)
    {
        ClusterState state = server.Store.Current;
        string id = Guid.NewGuid().ToString();
        while (state.Session(id, null).Value is not null) id = Guid.NewGuid().ToString();
        return session with { Id = id, Behavior = session.Behavior.Length == 0 ? SessionBehaviors.Release : session.Behavior };
    }
}
