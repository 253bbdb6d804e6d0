using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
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

    private readonly VirtualIpSwitch _virtualIps = new(server, commands, logger);
    private readonly EscapeHatchAuthorization _escapeHatches = new(server.Config.Acl, server.Time, logger);
    private readonly IMetricSeries _applied = server.Metrics.Series(MetricKind.Sample, "config_entry.apply");
    private readonly IMetricSeries _deleted = server.Metrics.Series(MetricKind.Sample, "config_entry.delete");
    private readonly IMetricSeries _resolved = server.Metrics.Series(MetricKind.Sample, "config_entry.resolve_service_config");

    public void AddTo(MethodTable table) => table
        .Serve(
            ConfigEntryMethods.Apply,
            (request, caller) => ApplyWithVirtualIpsAsync(request, caller.Authorizer)
                .MeasuredAsync(_applied, Stopwatch.GetTimestamp()))
        .Serve(
            ConfigEntryMethods.Delete,
            (request, caller) => commands.RunOnceAsync(request, attempt => DeleteAsync(request, caller.Authorizer, attempt))
                .MeasuredAsync(_deleted, Stopwatch.GetTimestamp()))
        .Serve(ConfigEntryMethods.Get, GetAsync)
        .Serve(ConfigEntryMethods.List, ListAsync)
        .Serve(ConfigEntryMethods.ListAll, ListAllAsync)
        .Serve(
            ConfigEntryMethods.ResolveServiceConfig,
            request => ResolveAsync(request).MeasuredAsync(_resolved, Stopwatch.GetTimestamp()));

    private async ValueTask<RpcResult<bool>> ApplyWithVirtualIpsAsync(ConfigEntryRequest request, Authorizer authorizer)
    {
        RpcResult<bool> result = await commands.RunOnceAsync(request, attempt => ApplyAsync(request, authorizer, attempt));
        if (result is { Error: null, Value: true } && VirtualIpSwitch.IsNeededBy(request.Entry)) await _virtualIps.EnableOrWarnAsync();
        return result;
    }

    /// <summary>Creates or updates an entry. Validation errors are reported before the ACL check, except for filter syntax.</summary>
    private async ValueTask<RpcResult<bool>> ApplyAsync(ConfigEntryRequest request, Authorizer authorizer, WriteAttempt attempt)
    {
        if (IntentionGate.FindError(server, request.Entry.EntryKind) is { } closed) return RpcResult<bool>.Fail(closed);
        if (CheckName(request.Entry) is { } wrongName) return RpcResult<bool>.Fail(wrongName);
        IConfigEntry entry = ConfigEntryRules.Normalize(request.Entry);
        if (!server.Config.ApiVersion.StoresEmptySplitHeaders && server.Store.Current.Level == 0)
            entry = ConfigEntryRules.WithoutEmptyHeaders(entry);
        if (ConfigEntryRules.Check(entry) is { } error) return Reject(entry, error);
        if (!ConfigEntryAuthorization.MayWrite(authorizer, entry, Stored(entry))) return Deny(entry);
        if (!_escapeHatches.Allows(authorizer, entry, Stored(entry))) return Deny(entry);
        foreach (string warning in ConfigEntryRules.Warnings(entry)) ConfigEntryLog.Warning(logger, warning);
        if ((SubsetFilters.Check(entry) ?? CheckPermissive(entry)) is { } invalid) return Reject(entry, invalid);
        if (EnvoyEntryRules.Check(entry, Stored(entry)) is { } unusable) return Reject(entry, unusable);
        if (KeyServerTrust.CheckChange(entry, Stored(entry)) is { } unverified) return Reject(entry, unverified);
        if (CheckExports(entry, proposed: entry) is { } unexportable) return RpcResult<bool>.Fail(unexportable);
        // An unchanged entry succeeds without a write, even if the caller's CAS index does not match.
        if (!commands.PendingEntries.MayChange(entry.EntryKind, entry.Name, except: entry)
            && Stored(entry) is { } stored && ConfigEntryRules.Same(stored, entry))
        {
            return await commands.SkipAsync(attempt, true);
        }

        using PendingEntries.Registration pending = commands.PendingEntries.Add(entry.EntryKind, entry.Name, entry);
        string op = request.Op == ConfigEntryRequest.UpsertCas ? request.Op : ConfigEntryRequest.Upsert;
        ProposalResult result = await commands.ProposeAsync(request with { Op = op, Entry = entry }, attempt);
        if (result.Value is true && InactiveSettings.Describe(entry) is { } inactive) ConfigEntryLog.Warning(logger, inactive);
        return Outcome(entry, result);
    }

    private async ValueTask<RpcResult<bool>> DeleteAsync(ConfigEntryRequest request, Authorizer authorizer, WriteAttempt attempt)
    {
        if (IntentionGate.FindError(server, request.Entry.EntryKind) is { } closed) return RpcResult<bool>.Fail(closed);
        if (CheckName(request.Entry) is { } wrongName) return RpcResult<bool>.Fail(wrongName);
        IConfigEntry entry = ConfigEntryRules.Normalize(request.Entry);
        if (!ConfigEntryAuthorization.MayWrite(authorizer, entry, Stored(entry))) return Deny(entry);
        bool isConditional = request.Op == ConfigEntryRequest.DeleteCas;
        bool isNoOp = isConditional
            ? Stored(entry)?.ModifyIndex != entry.ModifyIndex
            : !commands.PendingEntries.MayChange(entry.EntryKind, entry.Name) && Stored(entry) is null;
        if (isNoOp) return await commands.SkipAsync(attempt, false);
        if (CheckExports(entry, proposed: null) is { } unexportable) return RpcResult<bool>.Fail(unexportable);
        string op = isConditional ? request.Op : ConfigEntryRequest.Delete;
        if (!isConditional) attempt = attempt.Returning(false);
        using PendingEntries.Registration pending = commands.PendingEntries.Add(entry.EntryKind, entry.Name);
        return Outcome(entry, await commands.ProposeAsync(request with { Op = op, Entry = entry }, attempt));
    }

    /// <summary>Without peering, the <c>exported-services</c> entry has no effect, and must not block other writes.</summary>
    private string? CheckExports(IConfigEntry entry, IConfigEntry? proposed) =>
        server.Config.Connect.PeeringEnabled ? server.Store.Current.CheckExportedChains(entry.EntryKind, entry.Name, proposed) : null;

    private ValueTask<RpcResult<IConfigEntry?>> GetAsync(ConfigEntryQuery request) =>
        ConfigEntryKinds.All.Contains(request.Kind)
            ? queries.RunAsync(request, request, static (ClusterState state, ConfigEntryQuery query, WatchSet? watches) =>
            {
                QueryResult<IConfigEntry?> found = state.ConfigEntry(query.Kind, query.Name, watches);
                return new QueryOutcome<IConfigEntry?>(found.Index, found.Value, NotFound: found.Value is null);
            })
            : new(RpcResult<IConfigEntry?>.Fail(ConfigEntryRules.InvalidKind(request.Kind)));

    /// <summary>Lists the entries of one kind, or without a kind, those of all kinds that older agents can decode.</summary>
    private ValueTask<RpcResult<ConfigEntryList>> ListAsync(ConfigEntryQuery request)
    {
        if (request.Kind.Length > 0 && !ConfigEntryKinds.All.Contains(request.Kind))
            return new(RpcResult<ConfigEntryList>.Fail(ConfigEntryRules.InvalidKind(request.Kind)));
        return queries.RunAsync(request, request, static (ClusterState state, ConfigEntryQuery query, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<IConfigEntry>> found = query.Kind.Length == 0
                ? state.ConfigEntries(ConfigEntryKinds.Original, watches)
                : state.ConfigEntries(query.Kind, watches);
            return new QueryOutcome<ConfigEntryList>(
                found.Index, new ConfigEntryList(query.Kind, found.Value), NotFound: found.Value.Count == 0);
        });
    }

    private ValueTask<RpcResult<ReplicatedEntries>> ListAllAsync(ConfigEntryListAllRequest request) => queries.RunAsync(
        request,
        request.Kinds is { Count: > 0 } kinds ? kinds : s_oldKinds,
        static (ClusterState state, IReadOnlyList<string> kinds, WatchSet? watches) =>
        {
            QueryResult<IReadOnlyList<IConfigEntry>> found = state.ConfigEntries(kinds, watches);
            return new QueryOutcome<ReplicatedEntries>(found.Index, new ReplicatedEntries(found.Value));
        });

    private ValueTask<RpcResult<ServiceConfigResponse>> ResolveAsync(ServiceConfigRequest request) =>
        queries.RunAsync<ServiceConfigRequest, ServiceConfigResponse>(request, request, ServiceConfigResolver.Resolve);

    private static string? CheckName(IConfigEntry entry) =>
        ConfigEntryRules.CheckSingletonName(entry.EntryKind, entry.Name) is { } error ? ConfigEntryMethods.InvalidPrefix + error : null;

    private string? CheckPermissive(IConfigEntry entry) =>
        ProxySettingsRules.CheckPermissive(entry, Stored(entry), Stored(new MeshConfigEntry()) as MeshConfigEntry);

    private static RpcResult<bool> Deny(IConfigEntry entry) => RpcResult<bool>.Fail(
        ConfigEntryKinds.GetDeclaration(entry.EntryKind).IsDerived
            ? $"{AccessErrors.PermissionDenied}: only writeable by controller" : AccessErrors.PermissionDenied);

    private static RpcResult<bool> Reject(IConfigEntry entry, string error) =>
        RpcResult<bool>.Fail(ConfigEntryLevels.HasNewerContent(entry) ? ConfigEntryMethods.InvalidPrefix + error : error);

    private static RpcResult<bool> Outcome(IConfigEntry entry, in ProposalResult result)
    {
        if (result.Error is { } error) return RpcResult<bool>.Fail(error);
        return result.Value is ApplyError invalid ? Reject(entry, invalid.Message) : result.Value is true;
    }

    private IConfigEntry? Stored(IConfigEntry entry) => server.Store.Current.ConfigEntry(entry.EntryKind, entry.Name, watches: null).Value;
}
