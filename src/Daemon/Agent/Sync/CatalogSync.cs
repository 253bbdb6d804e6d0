using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Sync;

/// <summary>
/// Makes the catalog match the local state. A full sync finds all differences; a partial sync repairs those that are known.
/// Thread safe: passes follow each other.
/// </summary>
internal sealed class CatalogSync(
    LocalState state, RpcServices services, NodeRegistration node, TokenStore tokens, IMetrics metrics, ILogger logger)
    : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>Passes begun so far, and how the last complete one ended. Written under the turn.</summary>
    private long _passes;
    private string? _lastError;

    /// <summary>Whether the catalog's node of this name is this one; null while unknown. Written under the turn.</summary>
    private bool? _ownsName;

    /// <summary>Names in logs whose token was refused.</summary>
    public ITokenResolver Callers { private get; init; } = OpenAccess.Instance;

    public void Dispose() => _turn.Dispose();

    /// <summary>Compares everything with the catalog, then repairs; the error that ended the pass, or null.</summary>
    public async Task<string?> SyncFullAsync(CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await CompareAsync(cancellation).ConfigureAwait(false) ?? await RepairAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>
    /// Repairs what is known to differ; the error that ended the pass, or null. Callers that wait for their turn together
    /// share one pass, so a cluster without a leader makes them wait once, not one after the other.
    /// </summary>
    public async Task<string?> SyncChangesAsync(CancellationToken cancellation)
    {
        long before = Volatile.Read(ref _passes);
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            // A pass that began after this call has seen the caller's changes.
            return _passes > before ? _lastError : await RepairAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<string?> CompareAsync(CancellationToken cancellation)
    {
        NodeSpecificRequest Request() => ReadRequest(allowStale: true, cancellation);
        RpcResult<NodeServiceList> known = await services.CallAsync(CatalogMethods.NodeServiceList, Request()).ConfigureAwait(false);
        if (known.Error is not null) return known.Error;
        RpcResult<IReadOnlyList<HealthCheck>> checks = await services.CallAsync(HealthMethods.NodeChecks, Request()).ConfigureAwait(false);
        if (checks.Error is not null) return checks.Error;
        Node? remote = known.Value.Node;
        _ownsName = remote is null ? null : remote.Id.Length == 0 || remote.Id == node.Id;
        bool same = remote is not null
            && remote.Id == node.Id
            && RecordComparison.Same(remote.TaggedAddresses, node.TaggedAddresses)
            && RecordComparison.Same(remote.Meta, state.Node.Metadata);
        state.Compare(same, known.Value.Services ?? [], checks.Value);
        return null;
    }

    private async Task<string?> RepairAsync(CancellationToken cancellation)
    {
        // Until it has ended in order, a pass counts as one that achieved nothing.
        _lastError = "interrupted";
        Volatile.Write(ref _passes, _passes + 1);
        _lastError = await RepairAllAsync(cancellation).ConfigureAwait(false);
        return _lastError;
    }

    private async Task<string?> RepairAllAsync(CancellationToken cancellation)
    {
        if (await SyncNodeInfoAsync().ConfigureAwait(false) is { } nodeError) return nodeError;
        if (state.WantsTags)
        {
            // Not stale: they may have been changed a moment ago.
            NodeSpecificRequest request = ReadRequest(allowStale: false, cancellation);
            RpcResult<NodeServiceList> known = await services.CallAsync(CatalogMethods.NodeServiceList, request).ConfigureAwait(false);
            if (known.Error is not null) return known.Error;
            state.TakeTags(known.Value.Services ?? []);
        }

        bool all = logger.IsEnabled(LogLevel.Debug);
        foreach (string id in state.ServiceIdsToSync(all))
        {
            cancellation.ThrowIfCancellationRequested();
            if (state.ServiceWork(id, TokenOf) is { } work && await SyncAsync(work).ConfigureAwait(false) is { } error) return error;
        }

        foreach (string id in state.CheckIdsToSync(all))
        {
            cancellation.ThrowIfCancellationRequested();
            if (state.CheckWork(id, TokenOf) is { } work && await SyncAsync(work).ConfigureAwait(false) is { } error) return error;
        }

        return null;
    }

    /// <returns>The error that holds for everything else as well, or null.</returns>
    private async Task<string?> SyncNodeInfoAsync()
    {
        LocalNode told = state.Node;
        if (told.InSync)
        {
            logger.NodeInfoInSync();
            return null;
        }

        string? error = (await services.CallAsync(CatalogMethods.Register, Registration(told, tokens.Agent)).ConfigureAwait(false)).Error;
        if (error is null)
        {
            state.NodeSynced(told);
            _ownsName = true;
            logger.SyncedNodeInfo();
            return null;
        }

        // What the catalog has under this name may belong to another node: nothing there may be touched.
        bool mayGoOn = CatalogRefusal.IsByAcl(error) ? _ownsName is not false : _ownsName is true;
        if (!mayGoOn || CatalogRefusal.IsOutage(error)) return error;
        bool isNew = state.NodeRefused(told, error);
        if (CatalogRefusal.IsByAcl(error)) metrics.IncrCounter("acl.blocked.node.registration");
        if (!isNew) return null;
        if (CatalogRefusal.IsByAcl(error))
            logger.NodeInfoBlocked(node.Id, await Callers.AccessorOfAsync(tokens.Agent).ConfigureAwait(false));
        else logger.NodeInfoRefused(node.Name, error);
        return null;
    }

    /// <returns>The error that holds for everything else as well, or null.</returns>
    private async Task<string?> SyncAsync(SyncWork work)
    {
        if (work.Action == SyncAction.None)
        {
            if (work.IsCheck) logger.CheckInSync(work.Id);
            else logger.ServiceInSync(work.Id);
            return null;
        }

        SyncReport report = SyncReport.Of(work);
        string? error = work.Action == SyncAction.Deregister
            ? await DeregisterAsync(work).ConfigureAwait(false) : await RegisterAsync(work).ConfigureAwait(false);
        if (error is null)
        {
            report.Synced(logger, work.Id);
            return null;
        }

        if (CatalogRefusal.IsOutage(error))
        {
            report.Failed(logger, work.Id, error);
            return error;
        }

        if (work is { IsCheck: true, Action: SyncAction.Register } && CatalogRefusal.IsForLackOfService(error)
            && state.ServiceLost(work) is { } serviceId)
            return await SyncWithServiceAsync(work, serviceId).ConfigureAwait(false);

        bool byAcl = CatalogRefusal.IsByAcl(error);
        bool isNew = state.Refused(work, error, withChecks: byAcl);
        if (byAcl) metrics.IncrCounter(report.BlockedMetric);
        // The fault of a check's service was logged with the service.
        if (!isNew || (work.IsCheck && CatalogRefusal.IsForLackOfService(error))) return null;
        if (byAcl) report.Blocked(logger, work.Id, await Callers.AccessorOfAsync(work.Token).ConfigureAwait(false));
        else report.Failed(logger, work.Id, error);
        return null;
    }

    /// <summary>Registers the service of a check again, and then the check if it did not travel along.</summary>
    private async Task<string?> SyncWithServiceAsync(SyncWork check, string serviceId)
    {
        if (state.ServiceWork(serviceId, TokenOf) is { } service && await SyncAsync(service).ConfigureAwait(false) is { } error)
            return error;
        if (state.CheckWork(check.Id, TokenOf) is not { Action: SyncAction.Register } again) return null;
        return await RegisterAsync(again).ConfigureAwait(false) is { } refusal && CatalogRefusal.IsOutage(refusal) ? refusal : null;
    }

    private async Task<string?> RegisterAsync(SyncWork work)
    {
        LocalNode told = state.Node;
        RegisterRequest request = Registration(told, work.Token) with { Service = work.Service };
        // A single check travels in the field that the oldest servers know.
        request = work.Checks.Count == 1
            ? request with { Check = work.Checks[0].Check }
            : request with { Checks = [.. work.Checks.Select(static pending => pending.Check)] };
        if ((await services.CallAsync(CatalogMethods.Register, request).ConfigureAwait(false)).Error is { } error) return error;
        state.Synced(work);
        state.NodeSynced(told);
        return null;
    }

    private async Task<string?> DeregisterAsync(SyncWork work)
    {
        var request = new DeregisterRequest { Datacenter = node.Datacenter, Node = node.Name, Token = work.Token };
        request = work.IsCheck ? request with { CheckId = work.Id } : request with { ServiceId = work.Id };
        string? error = (await services.CallAsync(CatalogMethods.Deregister, request).ConfigureAwait(false)).Error;
        if (error is not null && !CatalogRefusal.IsUnknown(error)) return error;
        state.Deregistered(work);
        return null;
    }

    private NodeSpecificRequest ReadRequest(bool allowStale, CancellationToken cancellation) =>
        new() { Node = node.Name, Token = tokens.Agent, AllowStale = allowStale, Cancellation = cancellation };

    /// <summary>Every registration names the node; one whose node is in sync leaves the node's record alone.</summary>
    private RegisterRequest Registration(in LocalNode told, string token) => new()
    {
        Datacenter = node.Datacenter,
        Id = node.Id,
        Node = node.Name,
        Address = node.Address,
        TaggedAddresses = node.TaggedAddresses,
        NodeMeta = told.Metadata,
        SkipNodeUpdate = told.InSync,
        Token = token,
    };

    private string TokenOf(SyncAction action, string own) =>
        own.Length > 0 ? own : action == SyncAction.Deregister ? tokens.Agent : tokens.User;
}
