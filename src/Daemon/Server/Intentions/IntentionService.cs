using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Intentions;

/// <summary>The <c>Intention</c> RPC endpoint. Thread safe.</summary>
internal sealed class IntentionService(IServerContext server, BlockingQuery queries, CommandProposer commands, ILogger logger)
{
    private readonly OlderAgentIntentions _older = new(logger);
    private readonly IMetricSeries _applied = server.Metrics.Series(MetricKind.Sample, "intention.apply");

    public void AddTo(MethodTable table) => table
        .Serve(
            IntentionMethods.Apply,
            (request, caller) => commands.RunOnceAsync(request, attempt => ApplyAsync(request, caller.Authorizer, attempt))
                .MeasuredAsync(_applied, Stopwatch.GetTimestamp()))
        .Serve(IntentionMethods.Get, GetAsync)
        .ServeNarrowed(IntentionMethods.List, ListAsync)
        .Serve(IntentionMethods.Match, MatchAsync)
        .Serve(IntentionMethods.Check, (request, caller) => new(Check(request.Check, caller.Authorizer)));

    private async ValueTask<RpcResult<string>> ApplyAsync(IntentionRequest request, Authorizer authorizer, WriteAttempt attempt)
    {
        string destination = IntentionChange.FindDestination(server.Store.Current, request.Intention ?? new Intention());
        bool isSettled = !commands.PendingEntries.MayChange(ConfigEntryKinds.ServiceIntentions, destination);
        ClusterState state = server.Store.Current;
        if (!state.HasIntentionEntries(watches: null)) return RpcResult<string>.Fail(IntentionGate.NotMigrated);
        if (request.Mutation is not null) return RpcResult<string>.Fail("Mutation field is internal only and must not be set via RPC");
        var change = IntentionChange.From(state, authorizer, request, GoTime.From(server.Time.GetUtcNow().UtcDateTime));
        if (change.Error is { } rejection) return RpcResult<string>.Fail(rejection);
        if (change.IsNoOp && isSettled) return await commands.SkipAsync(attempt, "");
        using PendingEntries.Registration pending = commands.PendingEntries.Add(ConfigEntryKinds.ServiceIntentions, destination);
        ProposalResult result = await commands.ProposeAsync(
            request with { Intention = null, Mutation = change.Mutation }, attempt.Returning(change.Id));
        if (result.Value is ApplyError invalid && request.Intention is { } intention && IntentionList.HasNewerConditions(intention))
            return RpcResult<string>.Fail(ConfigEntryMethods.InvalidPrefix + invalid.Message);
        return ProposalError.Describe(result) is { } error ? RpcResult<string>.Fail(error) : change.Id;
    }

    private async ValueTask<RpcResult<IndexedIntentions>> GetAsync(IntentionQueryRequest request, ResolvedToken caller)
    {
        if (Validate(request.Exact) is { } problem) return RpcResult<IndexedIntentions>.Fail(problem);
        RpcResult<Intention?> found = await queries.RunAsync(request, request, Find);
        if (found.Error is { } error) return RpcResult<IndexedIntentions>.Fail(error);
        return IntentionAuthorization.MayRead(caller.Authorizer, found.Value!)
            ? RpcResult<IndexedIntentions>.Ok(new IndexedIntentions("", [found.Value!]), found.Meta)
            : RpcResult<IndexedIntentions>.Fail(AccessErrors.PermissionDenied);
    }

    private static QueryOutcome<Intention?> Find(ClusterState state, IntentionQueryRequest request, WatchSet? watches)
    {
        QueryResult<Intention?> found = default;
        if (request.IntentionId.Length > 0)
        {
            if (IntentionChange.Find(state, request.IntentionId).Error is { } malformed) return QueryOutcome<Intention?>.Fail(malformed);
            found = state.IntentionById(request.IntentionId, watches);
        }
        else if (request.Exact is { } names)
        {
            found = state.IntentionBetween(names.SourceName, names.DestinationName, watches, names.SourcePeer);
        }

        return found.Value is null ? QueryOutcome<Intention?>.Fail(IntentionMethods.NotFound) : found;
    }

    private static string? Validate(IntentionQueryExact? names)
    {
        if (names is null) return null;
        string? foreign = IntentionChange.ValidateNamespace("SourceNS", names.SourceNamespace)
            ?? IntentionChange.ValidateNamespace("DestinationNS", names.DestinationNamespace);
        if (foreign is not null) return foreign;
        var missing = new List<string>();
        if (names.SourceName.Length == 0) missing.Add("SourceName is missing");
        if (names.DestinationName.Length == 0) missing.Add("DestinationName is missing");
        return missing.Count == 0 ? null : ErrorList.Format(missing);
    }

    private ValueTask<RpcResult<IndexedIntentions>> ListAsync(IntentionListRequest request, AclFilter<IndexedIntentions> acl)
    {
        if (!ListFilter<Intention>.TryCreate(request, FilterSelectors.Intention, out ListFilter<Intention> filter, out string error))
            return new(RpcResult<IndexedIntentions>.Fail(error));
        return queries.RunAsync(
            request,
            (request.Legacy, Filter: filter, Acl: acl),
            static (state, a, watches) =>
            {
                QueryResult<IReadOnlyList<Intention>> found = a.Legacy ? state.OldIntentions(watches) : state.Intentions(watches);
                bool isNew = !a.Legacy && state.HasIntentionEntries(watches);
                string origin = isNew ? IndexedIntentions.FromEntries : IndexedIntentions.FromTable;
                IndexedIntentions visible = a.Acl.Apply(new IndexedIntentions(origin, found.Value), out bool isFiltered);
                // As in Consul, the list is never nil.
                visible = visible with { Intentions = [.. a.Filter.Keep(visible.Intentions!)] };
                return new QueryOutcome<IndexedIntentions>(found.Index, visible) { FilteredByAcls = isFiltered };
            });
    }

    private ValueTask<RpcResult<IndexedIntentionMatches>> MatchAsync(IntentionQueryRequest request)
    {
        IReadOnlyList<IntentionMatchEntry> entries = request.Match?.Entries ?? [];
        string? foreign = entries.Select(static entry => IntentionChange.ValidateNamespace("match entry namespace", entry.Namespace))
            .FirstOrDefault(static error => error is not null);
        if (foreign is not null) return new(RpcResult<IndexedIntentionMatches>.Fail(foreign));
        return queries.RunAsync(
            request,
            (Entries: entries, request.Match?.IsSource, request.KnowsNewerConditions, request.KnowsPeers,
                IsNewerConsul: request.Match?.WithSamenessGroups is not null, Older: _older),
            static (state, a, watches) =>
            {
                QueryResult<IReadOnlyList<PeeringTrustBundle>> bundles = a.KnowsPeers ? state.TrustBundles(watches) : new(0, []);
                (ulong index, bool hasPeers) = (Math.Max(bundles.Index, 1), bundles.Value.Count > 0);
                var matches = new List<IReadOnlyList<Intention>?>(a.Entries.Count);
                foreach (IntentionMatchEntry entry in a.Entries)
                {
                    QueryResult<IReadOnlyList<Intention>> found =
                        state.IntentionsFor(entry.Name, a.IsSource == true, watches, withPeers: a.KnowsPeers || a.IsNewerConsul);
                    index = Math.Max(index, found.Index);
                    IReadOnlyList<Intention> shown = a.KnowsNewerConditions
                        ? found.Value : [.. found.Value.Select(intention => a.Older.Convert(intention, a.IsNewerConsul))];
                    matches.Add(shown.Count == 0 ? null : shown);
                }

                return new QueryOutcome<IndexedIntentionMatches>(
                    index, new IndexedIntentionMatches(matches) { HasPeers = hasPeers },
                    NotFound: !hasPeers && matches.TrueForAll(static match => match is null), IsSame: IndexedIntentionMatches.Same);
            });
    }

    private RpcResult<IntentionQueryCheckResponse> Check(IntentionQueryCheck? request, Authorizer authorizer)
    {
        if (FindError(request, authorizer) is { } rejection) return RpcResult<IntentionQueryCheckResponse>.Fail(rejection);
        IReadOnlyList<Intention> intentions =
            server.Store.Current.IntentionsFor(request!.DestinationName, isSource: false, watches: null).Value;
        Intention? found = IntentionDecision.Find(intentions, request.SourceName, request.DestinationName);
        return new IntentionQueryCheckResponse(IntentionDecision.From(found, server.AllowsConnectionsByDefault(authorizer)).Allowed);
    }

    private static string? FindError(IntentionQueryCheck? request, Authorizer authorizer)
    {
        if (request is null) return "Check must be specified on args";
        string? foreign = IntentionChange.ValidateNamespace("source", request.SourceNamespace)
            ?? IntentionChange.ValidateNamespace("destination", request.DestinationNamespace);
        if (foreign is not null) return foreign;
        if (request.SourceType != SourceIntention.Consul) return $"unsupported SourceType: {GoText.Quote(request.SourceType)}";
        // Read permission on the destination service is enough to check whether connections to it are allowed.
        return authorizer.MayRead(AccessResource.Service, request.DestinationName) ? null : AccessErrors.PermissionDenied;
    }
}
