using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// The <c>ConfigEntry</c> RPC endpoint, which manages config entries and resolves the service configuration for proxies. Thread safe.
/// </summary>
internal sealed class ConfigEntryService(IServerContext server, BlockingQuery queries, CommandProposer commands, ILogger logger)
{
    /// <summary>The kinds returned to older callers, which do not specify any kinds.</summary>
    private static readonly string[] s_oldKinds =
    [
        ConfigEntryKinds.ServiceDefaults, ConfigEntryKinds.ProxyDefaults, ConfigEntryKinds.ServiceRouter,
        ConfigEntryKinds.ServiceSplitter, ConfigEntryKinds.ServiceResolver, ConfigEntryKinds.IngressGateway,
        ConfigEntryKinds.TerminatingGateway,
    ];

    private readonly IMetricSeries _applied = server.Metrics.Series(MetricKind.Sample, "config_entry.apply");
    private readonly IMetricSeries _deleted = server.Metrics.Series(MetricKind.Sample, "config_entry.delete");
    private readonly IMetricSeries _resolved = server.Metrics.Series(MetricKind.Sample, "config_entry.resolve_service_config");

    public void AddTo(MethodTable table) => table
        .Serve(
            ConfigEntryMethods.Apply,
            (request, caller) => ApplyAsync(request, caller.Authorizer).MeasuredAsync(_applied, Stopwatch.GetTimestamp()))
        .Serve(
            ConfigEntryMethods.Delete,
            (request, caller) => DeleteAsync(request, caller.Authorizer).MeasuredAsync(_deleted, Stopwatch.GetTimestamp()))
        .Serve(ConfigEntryMethods.Get, GetAsync)
        .Serve(ConfigEntryMethods.List, ListAsync)
        .Serve(ConfigEntryMethods.ListAll, ListAllAsync)
        .Serve(
            ConfigEntryMethods.ResolveServiceConfig,
            request => ResolveAsync(request).MeasuredAsync(_resolved, Stopwatch.GetTimestamp()));

    /// <summary>Creates or updates an entry. Validation errors are reported before the ACL check, except for filter syntax.</summary>
    private async ValueTask<RpcResult<bool>> ApplyAsync(ConfigEntryRequest request, Authorizer rights)
    {
        if (IntentionGate.Refusal(server, request.Entry.EntryKind) is { } closed) return RpcResult<bool>.Fail(closed);
        IConfigEntry entry = ConfigEntryRules.Normalize(request.Entry);
        if (ConfigEntryRules.Check(entry) is { } fault) return RpcResult<bool>.Fail(fault);
        foreach (string warning in ConfigEntryRules.Warnings(entry)) ConfigEntryLog.Doubtful(logger, warning);
        if (!ConfigEntryAuthorization.MayWrite(rights, entry)) return RpcResult<bool>.Fail(AccessErrors.PermissionDenied);
        if (SubsetFilters.Check(entry) is { } malformed) return RpcResult<bool>.Fail(malformed);
        // An unchanged entry succeeds without a write, even if the caller's CAS index does not match.
        if (Stored(entry) is { } stored && ConfigEntryRules.Same(stored, entry)) return true;
        string op = request.Op == ConfigEntryRequest.UpsertCas ? request.Op : ConfigEntryRequest.Upsert;
        ProposalResult result = await commands.ProposeAsync(request with { Op = op, Entry = entry }, CommandCodec.Encode);
        return ProposalError.Of(result) is { } error ? RpcResult<bool>.Fail(error) : result.Value is true;
    }

    private async ValueTask<RpcResult<bool>> DeleteAsync(ConfigEntryRequest request, Authorizer rights)
    {
        if (IntentionGate.Refusal(server, request.Entry.EntryKind) is { } closed) return RpcResult<bool>.Fail(closed);
        IConfigEntry entry = ConfigEntryRules.Normalize(request.Entry);
        if (!ConfigEntryAuthorization.MayWrite(rights, entry)) return RpcResult<bool>.Fail(AccessErrors.PermissionDenied);
        if (Stored(entry) is null) return true;
        ProposalResult result = await commands.ProposeAsync(
            request with { Op = ConfigEntryRequest.Delete, Entry = entry }, CommandCodec.Encode);
        return ProposalError.Of(result) is { } error ? RpcResult<bool>.Fail(error) : true;
    }

    private ValueTask<RpcResult<IConfigEntry?>> GetAsync(ConfigEntryQuery request) =>
        ConfigEntryKinds.All.Contains(request.Kind)
            ? queries.RunAsync(request, request, static (ClusterState state, ConfigEntryQuery asked, WatchSet? watches) =>
            {
                QueryResult<IConfigEntry?> found = state.ConfigEntry(asked.Kind, asked.Name, watches);
                return new QueryOutcome<IConfigEntry?>(found.Index, found.Value, NotFound: found.Value is null);
            })
            : new(RpcResult<IConfigEntry?>.Fail(ConfigEntryRules.InvalidKind(request.Kind)));

    /// <summary>Lists the entries of one kind, or without a kind, those of all kinds that older agents can decode.</summary>
    private ValueTask<RpcResult<ConfigEntryList>> ListAsync(ConfigEntryQuery request)
    {
        if (request.Kind.Length > 0 && !ConfigEntryKinds.All.Contains(request.Kind))
            return new(RpcResult<ConfigEntryList>.Fail(ConfigEntryRules.InvalidKind(request.Kind)));
        return queries.RunAsync(request, request, static (ClusterState state, ConfigEntryQuery asked, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<IConfigEntry>> found = asked.Kind.Length == 0
                ? state.ConfigEntries(ConfigEntryKinds.Original, watches)
                : state.ConfigEntries(asked.Kind, watches);
            return new QueryOutcome<ConfigEntryList>(
                found.Index, new ConfigEntryList(asked.Kind, found.Value), NotFound: found.Value.Count == 0);
        });
    }

    private ValueTask<RpcResult<IReadOnlyList<IConfigEntry>>> ListAllAsync(ConfigEntryListAllRequest request) => queries.RunAsync(
        request,
        request.Kinds is { Count: > 0 } kinds ? kinds : s_oldKinds,
        static (ClusterState state, IReadOnlyList<string> kinds, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<IConfigEntry>> found = state.ConfigEntries(kinds, watches);
            return new QueryOutcome<IReadOnlyList<IConfigEntry>>(found.Index, found.Value);
        });

    private ValueTask<RpcResult<ServiceConfigResponse>> ResolveAsync(ServiceConfigRequest request)
    {
        bool isOld = request.UpstreamIds is not { Count: > 0 } && request.Upstreams is { Count: > 0 };
        IReadOnlyCollection<string> upstreams = isOld
            ? request.Upstreams! : [.. (request.UpstreamIds ?? []).Select(static upstream => upstream.Id)];
        var query = new ServiceSettingsQuery(request.Name, request.Mode, request.MeshGateway.Mode, upstreams);
        return queries.RunAsync(request, (Query: query, IsOld: isOld), static (state, a, watches) =>
        {
            var found = state.ResolvedServiceConfig(a.Query, watches);
            return found.Value.Settings is { } settings
                ? new QueryOutcome<ServiceConfigResponse>(found.Index, ResponseOf(settings, a.IsOld), NotFound: !found.Value.HasEntries)
                : QueryOutcome<ServiceConfigResponse>.Fail(found.Value.Fault!);
        });
    }

    private static ServiceConfigResponse ResponseOf(ServiceSettings settings, bool isOld)
    {
        bool hasUpstreams = settings.Upstreams.Count > 0;
        return new ServiceConfigResponse
        {
            ProxyConfig = settings.ProxyConfig,
            UpstreamConfigs = hasUpstreams && isOld
                ? SortedMap<FreeMap?>.Create(settings.Upstreams.Select(static pair => KeyValuePair.Create(pair.Key, (FreeMap?)pair.Value)))
                : null,
            UpstreamIdConfigs = hasUpstreams && !isOld
                ? [.. settings.Upstreams.Select(static pair => new OpaqueUpstreamConfig(new ServiceReference(pair.Key), pair.Value))]
                : null,
            MeshGateway = settings.MeshGateway,
            Expose = settings.Expose,
            TransparentProxy = settings.TransparentProxy,
            Mode = settings.Mode,
        };
    }

    private IConfigEntry? Stored(IConfigEntry entry) => server.Store.Current.ConfigEntry(entry.EntryKind, entry.Name, watches: null).Value;
}
