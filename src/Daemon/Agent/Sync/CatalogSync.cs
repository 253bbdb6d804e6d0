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
/// Syncs the local state to the catalog. A full sync finds all differences; a partial sync repairs the known differences. Thread safe:
/// passes are serialized.
/// </summary>
internal sealed class CatalogSync(
    LocalState state, RpcServices services, NodeRegistration node, TokenStore tokens, IMetrics metrics, ILogger logger)
    : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>The number of passes started, and the error from the last completed pass. Written while holding <c>_turn</c>.</summary>
    private long _passes;
    private string? _lastError;

    /// <summary>
    /// Whether the catalog node with this name is this agent's node; null if unknown. Written while holding <c>_turn</c>.
    /// </summary>
    private bool? _ownsName;

    /// <summary>Whether the catalog node has a locality that this agent lacks. Written while holding <c>_turn</c>.</summary>
    private bool _removesLocality;

    private volatile bool _isClosed;

    /// <summary>Resolves the accessor IDs of denied tokens for the log.</summary>
    public ITokenResolver Callers { private get; init; } = OpenAccess.Instance;

    /// <summary>Whether ACLs have denied the node's last registration.</summary>
    public bool IsNodeDenied => state.Rejections().Exists(static item => item.Key == "node" && RpcErrors.IsAclDenied(item.Value));

    public void Dispose() => _turn.Dispose();

    /// <summary>
    /// Compares the whole local state with the catalog, then syncs the differences. Returns the error that ended the pass, or null.
    /// </summary>
    public async Task<string?> SyncFullAsync(CancellationToken cancellation, bool allowStale = true)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await CompareAsync(allowStale, cancellation).ConfigureAwait(false)
                ?? await RepairAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>
    /// Syncs the known differences. Returns the error that ended the pass, or null. Concurrent callers share one pass, so in a cluster
    /// without a leader they time out once rather than one after another.
    /// </summary>
    public async Task<string?> SyncChangesAsync(CancellationToken cancellation)
    {
        long before = Volatile.Read(ref _passes);
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            // A pass that started after this call already includes the caller's changes.
            return _passes > before ? _lastError : await RepairAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Makes all further passes do nothing, and waits for the write in flight.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        _isClosed = true;
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        _turn.Release();
    }

    private async Task<string?> CompareAsync(bool allowStale, CancellationToken cancellation)
    {
        if (_isClosed) return null;
        NodeSpecificRequest Request() => ReadRequest(allowStale, cancellation);
        RpcResult<NodeServiceList> known = await services.CallAsync(CatalogMethods.NodeServiceList, Request()).ConfigureAwait(false);
        if (known.Error is not null) return known.Error;
        RpcResult<IReadOnlyList<HealthCheck>> checks = await services.CallAsync(HealthMethods.NodeChecks, Request()).ConfigureAwait(false);
        if (checks.Error is not null) return checks.Error;
        Node? remote = known.Value.Node;
        _ownsName = remote is null ? null : remote.Id.Length == 0 || remote.Id == node.Id;
        _removesLocality = remote?.Locality is not null && node.Locality is null;
        bool same = remote is not null
            && remote.Id == node.Id
            && remote.Locality == node.Locality
            && RecordComparison.Same(remote.TaggedAddresses, node.TaggedAddresses)
            && RecordComparison.Same(remote.Meta, state.Node.Metadata);
        state.Compare(same, known.Value.Services ?? [], checks.Value);
        return null;
    }

    private async Task<string?> RepairAsync(CancellationToken cancellation)
    {
        // Treat the pass as failed until it completes normally.
        _lastError = "interrupted";
        Volatile.Write(ref _passes, _passes + 1);
        _lastError = await RepairAllAsync(cancellation).ConfigureAwait(false);
        return _lastError;
    }

    private async Task<string?> RepairAllAsync(CancellationToken cancellation)
    {
        if (_isClosed) return null;
        if (await SyncNodeInfoAsync().ConfigureAwait(false) is { } nodeError) return nodeError;
        if (state.WantsTags)
        {
            // Don't use a stale read, because the tags may have just changed.
            NodeSpecificRequest request = ReadRequest(allowStale: false, cancellation);
            RpcResult<NodeServiceList> known = await services.CallAsync(CatalogMethods.NodeServiceList, request).ConfigureAwait(false);
            if (known.Error is not null) return known.Error;
            state.TakeTags(known.Value.Services ?? []);
        }

        bool all = logger.IsEnabled(LogLevel.Debug);
        foreach (string id in state.ServiceIdsToSync(all))
        {
            cancellation.ThrowIfCancellationRequested();
            if (state.ServiceWork(id, GetToken) is { } work && await SyncAsync(work).ConfigureAwait(false) is { } error) return error;
        }

        foreach (string id in state.CheckIdsToSync(all))
        {
            cancellation.ThrowIfCancellationRequested();
            if (state.CheckWork(id, GetToken) is { } work && await SyncAsync(work).ConfigureAwait(false) is { } error) return error;
        }

        return null;
    }

    /// <returns>An error that ends the whole pass, or null.</returns>
    private async Task<string?> SyncNodeInfoAsync()
    {
        LocalNode sent = state.Node;
        if (sent.InSync)
        {
            logger.NodeInfoInSync();
            return null;
        }

        string? error = (await services.CallAsync(CatalogMethods.Register, Registration(sent, tokens.Agent)).ConfigureAwait(false)).Error;
        if (error is null)
        {
            state.NodeSynced(sent);
            _ownsName = true;
            logger.SyncedNodeInfo();
            return null;
        }

        // The catalog node with this name may belong to another agent, in which case it must not be modified.
        bool mayContinue = RpcErrors.IsAclDenied(error) ? _ownsName is not false : _ownsName is true;
        if (!mayContinue || CatalogRejection.IsOutage(error)) return error;
        bool isNew = state.RecordNodeRejection(sent, error);
        if (RpcErrors.IsAclDenied(error)) metrics.IncrCounter("acl.blocked.node.registration");
        if (!isNew) return null;
        if (RpcErrors.IsAclDenied(error))
            logger.NodeInfoBlocked(node.Id, await Callers.GetAccessorAsync(tokens.Agent).ConfigureAwait(false));
        else logger.NodeInfoRejected(node.Name, error);
        return null;
    }

    /// <returns>An error that ends the whole pass, or null.</returns>
    private async Task<string?> SyncAsync(SyncWork work)
    {
        if (_isClosed) return null;
        if (work.Action == SyncAction.None)
        {
            if (work.IsCheck) logger.CheckInSync(work.Id);
            else logger.ServiceInSync(work.Id);
            return null;
        }

        SyncReport report = SyncReport.Create(work);
        string? error = await SendAsync(work).ConfigureAwait(false);
        if (error is null)
        {
            report.Synced(logger, work.Id);
            return null;
        }

        if (CatalogRejection.IsOutage(error))
        {
            report.Failed(logger, work.Id, error);
            return error;
        }

        if (work is { IsCheck: true, Action: SyncAction.Register } && CatalogRejection.IsForLackOfService(error)
            && state.ServiceLost(work) is { } serviceId)
            return await SyncWithServiceAsync(work, serviceId).ConfigureAwait(false);

        bool byAcl = RpcErrors.IsAclDenied(error);
        if (byAcl && !work.IsCheck)
        {
            // The catalog may keep an earlier version of the service, whose checks must still be updated one by one.
            RpcResult<IReadOnlyList<PendingCheck>> updates = await FindUpdatesAsync(work).ConfigureAwait(false);
            if (updates.Error is not null) return updates.Error;
            work = work with { Checks = [.. work.Checks.Except(updates.Value)] };
        }

        bool isNew = state.RecordRejection(work, error, withChecks: byAcl);
        if (byAcl) metrics.IncrCounter(report.BlockedMetric);
        // If a check's service was rejected, that error has already been logged.
        if (!isNew || (work.IsCheck && CatalogRejection.IsForLackOfService(error))) return null;
        if (byAcl) report.Blocked(logger, work.Id, await Callers.GetAccessorAsync(work.Token).ConfigureAwait(false));
        else report.Failed(logger, work.Id, error);
        return null;
    }

    /// <summary>
    /// Sends a change with its own token. If that is denied, removals and check updates are retried with the agent token, because the
    /// catalog would otherwise keep a dead instance as passing. A removal that the agent token is denied is retried with the user token.
    /// </summary>
    private async Task<string?> SendAsync(SyncWork work)
    {
        bool isRemoval = work.Action == SyncAction.Deregister;
        string? error = await WriteAsync(work).ConfigureAwait(false);
        if (error is not null && RpcErrors.IsPermissionDenied(error) && await RemoveMovedChecksAsync(work).ConfigureAwait(false))
            error = await WriteAsync(work).ConfigureAwait(false);
        string fallback = isRemoval && work.Token == tokens.Agent && tokens.User is { Length: > 0 } user ? user : tokens.Agent;
        if (error is null || !RpcErrors.IsAclDenied(error) || work.Token == fallback || !(isRemoval || work.IsCheck)) return error;
        if (!isRemoval && !RpcErrors.IsTokenNotFound(error))
        {
            // A token that still exists must have the permission itself to add a check.
            RpcResult<IReadOnlyList<PendingCheck>> updates = await FindUpdatesAsync(work).ConfigureAwait(false);
            if (updates.Error is not null || updates.Value.Count == 0) return updates.Error ?? error;
        }

        string? retried = await WriteAsync(work with { Token = fallback }).ConfigureAwait(false);
        // Report the first denial, because that token is the one to fix.
        return retried is null || CatalogRejection.IsOutage(retried) ? retried : error;

        Task<string?> WriteAsync(SyncWork attempt) => isRemoval ? DeregisterAsync(attempt) : RegisterAsync(attempt);
    }

    /// <summary>
    /// Returns the checks that the agent token can send without adding them to the catalog. The catalog hides the checks of a service that
    /// the token may not read, but then it also accepts only updates to them. Fails only in an outage.
    /// </summary>
    private async Task<RpcResult<IReadOnlyList<PendingCheck>>> FindUpdatesAsync(SyncWork work)
    {
        RpcResult<IReadOnlyList<PendingCheck>> none = RpcResult<IReadOnlyList<PendingCheck>>.Ok([]);
        if (work.Checks.Count == 0) return none;
        RpcResult<IReadOnlyList<HealthCheck>> known = await ReadChecksAsync().ConfigureAwait(false);
        if (known.Error is { } error) return CatalogRejection.IsOutage(error) ? RpcResult<IReadOnlyList<PendingCheck>>.Fail(error) : none;
        ResolvedToken agent = await Callers.ResolveAsync(tokens.Agent).ConfigureAwait(false);
        return RpcResult<IReadOnlyList<PendingCheck>>.Ok(
            [.. work.Checks.Where(pending => IsListed(pending.Check) || IsHidden(pending.Check))]);

        bool IsListed(HealthCheck check) => known.Value.Any(remote => IsSameCheck(remote, check) && IsSameService(remote, check));

        bool IsHidden(HealthCheck check) => check.ServiceId.Length > 0 && agent.Token is not null
            && !agent.Authorizer.MayRead(AccessResource.Service, check.ServiceName);
    }

    /// <summary>
    /// Deregisters the catalog's checks whose IDs now belong to another service of this agent, because the new owner's token may not
    /// replace them. Returns whether any check was removed. After an error, the caller reports the denial, and a full sync retries.
    /// </summary>
    private async Task<bool> RemoveMovedChecksAsync(SyncWork work)
    {
        if (work.Checks.Count == 0) return false;
        RpcResult<IReadOnlyList<HealthCheck>> known = await ReadChecksAsync().ConfigureAwait(false);
        if (known.Error is not null) return false;
        bool hasRemoved = false;
        foreach (HealthCheck remote in known.Value)
        {
            bool isMoved = work.Checks.Any(pending => IsSameCheck(remote, pending.Check) && !IsSameService(remote, pending.Check));
            if (!isMoved) continue;
            DeregisterRequest removal = Deregistration(tokens.Agent) with { CheckId = remote.CheckId };
            hasRemoved |= (await services.CallAsync(CatalogMethods.Deregister, removal).ConfigureAwait(false)).Error is null;
        }

        return hasRemoved;
    }

    private ValueTask<RpcResult<IReadOnlyList<HealthCheck>>> ReadChecksAsync() =>
        services.CallAsync(HealthMethods.NodeChecks, ReadRequest(allowStale: false, CancellationToken.None));

    private static bool IsSameCheck(HealthCheck left, HealthCheck right) =>
        left.CheckId.Equals(right.CheckId, StringComparison.OrdinalIgnoreCase);

    private static bool IsSameService(HealthCheck left, HealthCheck right) =>
        left.ServiceId.Equals(right.ServiceId, StringComparison.OrdinalIgnoreCase);

    /// <summary>Registers a check's service again, and then the check if it was not included in that request.</summary>
    private async Task<string?> SyncWithServiceAsync(SyncWork check, string serviceId)
    {
        if (state.ServiceWork(serviceId, GetToken) is { } service && await SyncAsync(service).ConfigureAwait(false) is { } error)
            return error;
        if (state.CheckWork(check.Id, GetToken) is not { Action: SyncAction.Register } again) return null;
        return await RegisterAsync(again).ConfigureAwait(false) is { } rejection && CatalogRejection.IsOutage(rejection) ? rejection : null;
    }

    private async Task<string?> RegisterAsync(SyncWork work)
    {
        LocalNode sent = state.Node;
        RegisterRequest request = Registration(sent, work.Token) with { Service = work.Service };
        // Send a single check in the <c>Check</c> field, which the oldest servers support.
        request = work.Checks.Count == 1
            ? request with { Check = work.Checks[0].Check }
            : request with { Checks = [.. work.Checks.Select(static pending => pending.Check)] };
        if ((await services.CallAsync(CatalogMethods.Register, request).ConfigureAwait(false)).Error is { } error) return error;
        state.Synced(work);
        state.NodeSynced(sent);
        return null;
    }

    private async Task<string?> DeregisterAsync(SyncWork work)
    {
        DeregisterRequest request = Deregistration(work.Token);
        request = work.IsCheck ? request with { CheckId = work.Id } : request with { ServiceId = work.Id };
        string? error = (await services.CallAsync(CatalogMethods.Deregister, request).ConfigureAwait(false)).Error;
        if (error is not null && !CatalogRejection.IsUnknown(error)) return error;
        state.Deregistered(work);
        return null;
    }

    private NodeSpecificRequest ReadRequest(bool allowStale, CancellationToken cancellation) =>
        new() { Node = node.Name, Token = tokens.Agent, AllowStale = allowStale, Cancellation = cancellation };

    /// <summary>Builds a register request. Every request names the node, but skips the node update if the node is in sync.</summary>
    private RegisterRequest Registration(in LocalNode sent, string token) => new()
    {
        Datacenter = node.Datacenter,
        Id = node.Id,
        Node = node.Name,
        Address = node.Address,
        TaggedAddresses = node.TaggedAddresses,
        NodeMeta = sent.Metadata,
        Locality = node.Locality,
        RemovesLocality = _removesLocality,
        SkipNodeUpdate = sent.InSync,
        Token = token,
    };

    private DeregisterRequest Deregistration(string token) => new() { Datacenter = node.Datacenter, Node = node.Name, Token = token };

    private string GetToken(SyncAction action, string stored) =>
        tokens.Resolve(stored) is { Length: > 0 } own ? own : action == SyncAction.Deregister ? tokens.Agent : tokens.User;
}
