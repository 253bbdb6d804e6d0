using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The <c>PreparedQuery</c> RPC endpoint, which manages and executes prepared queries. Thread safe.</summary>
internal sealed class PreparedQueryService(
    IServerContext server, BlockingQuery queries, CommandProposer commands, DatacenterFailover failover, ILogger logger)
{
    private const string ApplyPrefix = "raft apply failed: ";
    private const string LookupPrefix = "failed prepared query lookup: index error: ";

    private readonly IMetricSeries _applied = server.Metrics.Series(MetricKind.Sample, "prepared-query.apply");
    private readonly IMetricSeries _explained = server.Metrics.Series(MetricKind.Sample, "prepared-query.explain");
    private readonly IMetricSeries _executed = server.Metrics.Series(MetricKind.Sample, "prepared-query.execute");
    private readonly IMetricSeries _executedForOthers = server.Metrics.Series(MetricKind.Sample, "prepared-query.execute_remote");

    private QueryExecutor ExecuteHere => field ??= ExecuteRemoteAsync;

    public void AddTo(MethodTable table) => table
        .Serve(
            PreparedQueryMethods.Apply,
            (request, caller) => commands.RunOnceAsync(request, attempt => ApplyAsync(request, caller.Authorizer, attempt))
                .MeasuredAsync(_applied, Stopwatch.GetTimestamp()))
        .Serve(PreparedQueryMethods.Get, GetAsync)
        .Serve(PreparedQueryMethods.List, ListAsync)
        .Serve(
            PreparedQueryMethods.Explain,
            (request, caller) => ExplainAsync(request, caller.Authorizer).MeasuredAsync(_explained, Stopwatch.GetTimestamp()))
        .Serve(PreparedQueryMethods.Execute, request => ExecuteAsync(request).MeasuredAsync(_executed, Stopwatch.GetTimestamp()))
        .Serve(
            PreparedQueryMethods.ExecuteRemote,
            request => ExecuteRemoteAsync(request).MeasuredAsync(_executedForOthers, Stopwatch.GetTimestamp()));

    private async ValueTask<RpcResult<string>> ApplyAsync(PreparedQueryRequest request, Authorizer authorizer, WriteAttempt attempt)
    {
        PreparedQuery query = request.Query ?? new PreparedQuery();
        if (request.Op == PreparedQueryRequest.Create)
        {
            if (query.Id.Length > 0) return RpcResult<string>.Fail("ID must be empty when creating a new prepared query");
            query = query with { Id = NewId() };
        }

        if (!PreparedQueryAuthorization.MayWrite(authorizer, query)) return RpcResult<string>.Fail(AccessErrors.PermissionDenied);
        if (request.Op != PreparedQueryRequest.Create)
        {
            if (CheckExists(query.Id, out PreparedQuery? stored) is { } missing) return RpcResult<string>.Fail(missing);
            if (!PreparedQueryAuthorization.MayWrite(authorizer, stored!)) return RpcResult<string>.Fail(AccessErrors.PermissionDenied);
        }

        if (request.Op is not (PreparedQueryRequest.Create or PreparedQueryRequest.Update or PreparedQueryRequest.Delete))
            return RpcResult<string>.Fail($"Unknown prepared query operation: {request.Op}");
        if (request.Op != PreparedQueryRequest.Delete && PreparedQueryRules.Check(query) is { } problem)
            return RpcResult<string>.Fail("Invalid prepared query: " + problem);
        // An unnamed query needs no permission.
        attempt = attempt with { IsUnprivileged = !authorizer.MayWrite(AccessResource.Query, query.Name) };
        ProposalResult result = await commands.ProposeAsync(request with { Query = query }, attempt.Returning(query.Id));
        return ProposalError.Describe(result) is { } error ? RpcResult<string>.Fail(ApplyPrefix + error) : RpcResult<string>.Ok(query.Id);
    }

    private ValueTask<RpcResult<PreparedQuery?>> GetAsync(PreparedQuerySpecificRequest request, ResolvedToken caller) => queries.RunAsync(
        request,
        (Id: request.QueryId, Authorizer: caller.Authorizer),
        static (ClusterState state, (string Id, Authorizer Authorizer) a, WatchSet? watches) =>
        {
            if (UuidText.Check(a.Id) is { } error) return QueryOutcome<PreparedQuery?>.Fail(LookupPrefix + error);
            QueryResult<PreparedQuery?> found = state.PreparedQuery(a.Id, watches);
            if (found.Value is not { } query) return QueryOutcome<PreparedQuery?>.Fail(PreparedQueryMethods.NotFound);
            // Any caller that knows the ID of an unnamed query may read it.
            return PreparedQueryAuthorization.IsNamed(query) && !PreparedQueryAuthorization.MayRead(a.Authorizer, query)
                ? QueryOutcome<PreparedQuery?>.Fail(AccessErrors.PermissionDenied)
                : new QueryOutcome<PreparedQuery?>(found.Index, PreparedQueryAuthorization.Redact(a.Authorizer, query));
        });

    private ValueTask<RpcResult<IReadOnlyList<PreparedQuery>>> ListAsync(DcSpecificRequest request) => queries.RunAsync(
        request,
        0,
        static (ClusterState state, int _, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<PreparedQuery>> found = state.PreparedQueries(watches);
            return new QueryOutcome<IReadOnlyList<PreparedQuery>>(found.Index, Unset.IfEmpty(found.Value));
        });

    private ValueTask<RpcResult<PreparedQuery>> ExplainAsync(PreparedQueryExecuteRequest request, Authorizer authorizer)
    {
        request.MinQueryIndex = 0;
        return queries.RunAsync(request, (Request: request, Authorizer: authorizer), static (state, a, _) =>
        {
            QueryOutcome<PreparedQuery> resolved = Resolve(state, a.Request);
            if (resolved.Error is not null) return resolved;
            return PreparedQueryAuthorization.MayRead(a.Authorizer, resolved.Value)
                ? resolved with { Value = PreparedQueryAuthorization.Redact(a.Authorizer, resolved.Value) }
                : QueryOutcome<PreparedQuery>.Fail(AccessErrors.PermissionDenied);
        });
    }

    private async ValueTask<RpcResult<PreparedQueryExecuteResponse>> ExecuteAsync(PreparedQueryExecuteRequest request)
    {
        request.MinQueryIndex = 0;
        RpcResult<(PreparedQuery Query, IReadOnlyList<CheckServiceNode> Found)> here = await queries.RunAsync(
            request, request, static (state, requested, _) => Find(state, requested));
        if (here.Error is { } error) return RpcResult<PreparedQueryExecuteResponse>.Fail(error, here.Meta);
        (PreparedQuery query, IReadOnlyList<CheckServiceNode> instances) = here.Value;
        ResolvedToken caller = await ResolveQueryTokenAsync(query, request);
        if (caller.Error is { } unresolved) return RpcResult<PreparedQueryExecuteResponse>.Fail(unresolved);
        ClusterState state = server.Store.Current;
        if (state.IsReleased) return RpcResult<PreparedQueryExecuteResponse>.Fail(LeaderGate.StateReleased);
        // Imported nodes have no coordinates, and are unrelated to the local nodes of the same names.
        QuerySource source = query.Service.Peer.Length > 0 ? QuerySource.None : Source(state, query, request);
        (IReadOnlyList<CheckServiceNode> nearest, int[] ends) =
            InstanceRanking.Create(Shown(instances, query, caller, out bool isFiltered), source, server.Datacenter, state);
        // A limit selects from the shuffled instances, so only a complete list can be left to the caller.
        PreparedQueryExecuteResponse found = request.CallerShuffles && nearest.Count > 0 && !Exceeds(nearest, request.Limit)
            ? Response(server.Datacenter, query, nearest) with { TieGroupEnds = ends, Selection = Select(query, nearest, request.Agent) }
            : Response(server.Datacenter, query, Limit(TieGroups.Shuffle(nearest, ends), request.Limit));
        var local = RpcResult<PreparedQueryExecuteResponse>.Ok(found, here.Meta with { FilteredByAcls = isFiltered });
        return found.Nodes!.Count == 0 ? await failover.RunAsync(query, request, local, ExecuteHere) : local;
    }

    /// <summary>Returns the query's conditions if the requesting agent has one of the instances, otherwise null.</summary>
    private static ServiceQuery? Select(PreparedQuery query, IReadOnlyList<CheckServiceNode> instances, QuerySource agent)
    {
        for (int i = 0; i < instances.Count; i++)
        {
            if (instances[i].Node.Name.Equals(agent.Node, StringComparison.OrdinalIgnoreCase)) return QuerySelection.Extract(query.Service);
        }

        return null;
    }

    private async ValueTask<RpcResult<PreparedQueryExecuteResponse>> ExecuteRemoteAsync(PreparedQueryExecuteRemoteRequest request)
    {
        request.MinQueryIndex = 0;
        RpcResult<IReadOnlyList<CheckServiceNode>> found = await queries.RunAsync(request, request, static (state, query, _) =>
            new QueryOutcome<IReadOnlyList<CheckServiceNode>>(1, ServiceQueryRun.Find(state, query.Query.Service, query.Connect)));
        if (found.Error is { } error) return RpcResult<PreparedQueryExecuteResponse>.Fail(error, found.Meta);
        ResolvedToken caller = await ResolveQueryTokenAsync(request.Query, request);
        if (caller.Error is { } unresolved) return RpcResult<PreparedQueryExecuteResponse>.Fail(unresolved);
        IReadOnlyList<CheckServiceNode> nodes =
            Limit(TieGroups.Shuffle(Shown(found.Value, request.Query, caller, out bool isFiltered), []), request.Limit);
        return RpcResult<PreparedQueryExecuteResponse>.Ok(
            Response(server.Datacenter, request.Query, nodes), found.Meta with { FilteredByAcls = isFiltered });
    }

    /// <summary>Resolves the token used to filter the results. The query's own token takes precedence over the caller's.</summary>
    private ValueTask<ResolvedToken> ResolveQueryTokenAsync(PreparedQuery query, QueryRequest request) =>
        server.Tokens.ResolveAsync(query.Token.Length > 0 ? query.Token : request.Token);

    private IReadOnlyList<CheckServiceNode> Shown(
        IReadOnlyList<CheckServiceNode> found, PreparedQuery query, ResolvedToken caller, out bool isFiltered)
    {
        IReadOnlyList<CheckServiceNode> shown = caller == ResolvedToken.Unchecked ? found
            : caller.Authorizer.ReadsCatalog ? CheckCredentials.Hide(found)
            : new ReplyFilter(caller.ForCatalog(query.Service.Peer).Authorizer, logger).Instances(found);
        isFiltered = shown.Count < found.Count && !caller.IsAnonymous;
        return shown;
    }

    private static QueryOutcome<PreparedQuery> Resolve(ClusterState state, PreparedQueryExecuteRequest request)
    {
        PreparedQuery? query = state.ResolvePreparedQuery(request.QueryIdOrName, request.Agent.Segment, out string error);
        if (error.Length > 0) return QueryOutcome<PreparedQuery>.Fail(error);
        return query is null ? QueryOutcome<PreparedQuery>.Fail(PreparedQueryMethods.NotFound) : new QueryOutcome<PreparedQuery>(1, query);
    }

    private static QueryOutcome<(PreparedQuery Query, IReadOnlyList<CheckServiceNode> Found)> Find(
        ClusterState state, PreparedQueryExecuteRequest request)
    {
        QueryOutcome<PreparedQuery> resolved = Resolve(state, request);
        if (resolved.Error is { } error) return QueryOutcome<(PreparedQuery, IReadOnlyList<CheckServiceNode>)>.Fail(error);
        ServiceQuery service = resolved.Value.Service;
        IReadOnlyList<CheckServiceNode> found =
            service.Failover.SkipLocalDatacenter ? [] : ServiceQueryRun.Find(state, service, request.Connect);
        return new(1, (resolved.Value, found));
    }

    private static PreparedQueryExecuteResponse Response(string datacenter, PreparedQuery query, IReadOnlyList<CheckServiceNode> nodes) =>
        new()
        {
            Service = query.Service.Service,
            Nodes = nodes,
            Dns = query.Dns,
            Datacenter = query.Service.Peer.Length > 0 ? "" : datacenter,
            PeerName = query.Service.Peer,
        };

    private static IReadOnlyList<CheckServiceNode> Limit(IReadOnlyList<CheckServiceNode> nodes, int limit) =>
        Exceeds(nodes, limit) ? [.. nodes.Take(limit)] : nodes;

    private static bool Exceeds(IReadOnlyList<CheckServiceNode> nodes, int limit) => limit > 0 && nodes.Count > limit;

    /// <summary>
    /// Returns the node that distances are measured from. The request's source overrides the query's <c>Near</c> setting.
    /// </summary>
    private QuerySource Source(ClusterState state, PreparedQuery query, PreparedQueryExecuteRequest request)
    {
        QuerySource source = request.Source;
        if (source.Datacenter.Length == 0) source = source with { Datacenter = request.Agent.Datacenter };
        string node = source.Node.Length > 0 ? source.Node : query.Service.Near;
        if (node == PreparedQueryExecuteRequest.NearAgent) node = request.Agent.Node;
        if (node != PreparedQueryExecuteRequest.NearIp) return source with { Node = node };
        if (source.Ip.Length == 0) PreparedQueryLog.SourceIpMissing(logger);
        Node? requester = source.Ip.Length == 0 ? null : state.Nodes(null).Value.FirstOrDefault(each => each.Address == source.Ip);
        return source with { Node = requester?.Name ?? "" };
    }

    private string? CheckExists(string id, out PreparedQuery? stored)
    {
        stored = null;
        if (UuidText.Check(id) is { } error) return "Prepared Query lookup failed: " + LookupPrefix + error;
        stored = server.Store.Current.PreparedQuery(id, null).Value;
        return stored is null ? $"Cannot modify non-existent prepared query: '{id}'" : null;
    }

    private string NewId()
    {
        string id = Guid.NewGuid().ToString();
        while (server.Store.Current.PreparedQuery(id, null).Value is not null) id = Guid.NewGuid().ToString();
        return id;
    }
}
