using Consul.Fast.Daemon.Agent.Central;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Agent.Sync;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent;

/// <summary>
/// Registers and deregisters this agent's services and checks. This is the only place that updates the persisted files, the local state and
/// the running checks together. Files are written first, so an error means that nothing changed. Deregistrations and maintenance take
/// effect even if the disk rejects them. Thread safe; operations are serialized. Methods return an error message, or null on success.
/// </summary>
/// <remarks>The synchronous operations block on disk I/O, so the running agent calls them only through <see cref="Changes"/>.</remarks>
/// <param name="changes">Exposed as <see cref="Changes"/>.</param>
/// <param name="store">Persists registrations across restarts; null in dev mode.</param>
/// <param name="central">The central service configuration from config entries; null if disabled.</param>
internal sealed partial class LocalAgent(
    AgentSettings settings, LocalState state, StateSyncer syncer, CheckSet checks, AgentStore? store, CentralSettings? central,
    WorkQueue changes, ILogger logger)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TimeSpan> _reapAfter = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>During a reload, the checks as they were before it; otherwise empty.</summary>
    private Dictionary<string, HealthCheck> _carriedOver = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Runs registrations, deregistrations and reloads in order of arrival, off the thread pool.</summary>
    public WorkQueue Changes => changes;

    public LocalState State => state;

    public StateSyncer Syncer => syncer;

    public CheckSet RunningChecks => checks;

    /// <summary>Why deregistrations or changes of maintenance mode are not stored yet; null if all are.</summary>
    public string? StorageError => store?.PendingError;

    /// <summary>Null without a data directory, and on a server, whose own report covers its disk.</summary>
    public WriteProbe? Disk { get; init; }

    /// <summary>
    /// Adds or replaces a service and its checks. Existing checks that are not listed are kept, unless <c>replaceExistingChecks</c> is set.
    /// </summary>
    /// <param name="persist">Whether to persist the service across restarts. True for all API registrations.</param>
    public string? AddService(
        NodeService service, IReadOnlyList<CheckType> definitions, string token, DefinitionSource source, bool persist,
        bool replaceExistingChecks = false)
    {
        lock (_gate) return AddServiceInTurn(service, definitions, token, source, persist, replaceExistingChecks);
    }

    /// <summary>Fetches the central service configuration for a definition's services before they are added.</summary>
    public async ValueTask<string?> FetchSettingsAsync(ServiceDefinition definition, string token)
    {
        if (central is null) return null;
        NodeService service = ServiceConversion.ToService(definition);
        if (await central.QueryAsync(service, token) is { } error) return error;
        return SidecarRegistration.GetIdentity(definition, token) is var (sidecar, its) ? await central.QueryAsync(sidecar, its) : null;
    }

    /// <summary>Updates a service in the local state with its current central configuration.</summary>
    public void UseSettings(string serviceId)
    {
        lock (_gate)
        {
            if (state.Service(serviceId) is not { } shown || central?.Current(serviceId) is not { } service) return;
            if (RecordComparison.Same(shown, service)) return;
            state.AddService(service, state.ServiceToken(serviceId));
            ExposeChecks(service);
        }
    }

    /// <summary>Adds a definition's service with its checks and, if requested, its sidecar.</summary>
    /// <param name="token">The token used to sync them, unless the sidecar has its own.</param>
    /// <param name="persist">Whether to persist them across restarts. True for all API registrations.</param>
    public DefinitionError? AddDefinition(
        ServiceDefinition definition, string token, DefinitionSource source, bool persist, bool replaceExistingChecks = false)
    {
        lock (_gate) return AddDefinitionInTurn(definition, token, source, persist, replaceExistingChecks);
    }

    /// <summary>Removes a service with its checks and its sidecar. An unknown service is not an error.</summary>
    public string? RemoveService(string serviceId)
    {
        lock (_gate) return RemoveServiceInTurn(serviceId);
    }

    /// <summary>Retries the writes of the changes that took effect although the disk rejected them.</summary>
    public async Task RetryWritesAsync()
    {
        await RetryTtlWritesAsync();
        if (store?.PendingError is null) return;
        await changes.RunAsync(() =>
        {
            lock (_gate) store.Flush();
        });
    }

    /// <summary>Stops all checks without deregistering anything.</summary>
    public void StopChecks()
    {
        lock (_gate) checks.StopAll();
    }

    private DefinitionError? AddDefinitionInTurn(
        ServiceDefinition definition, string token, DefinitionSource source, bool persist, bool replaceExistingChecks)
    {
        var sidecar = SidecarRegistration.Create(definition, token, settings, state.Services(), out string? invalid);
        if (invalid is not null) return new DefinitionError(invalid, IsOfSidecar: true);
        string? rejection = AddServiceInTurn(
            ServiceConversion.ToService(definition), ServiceRegistration.GetChecks(definition), token, source, persist,
            replaceExistingChecks);
        if (rejection is null && sidecar is not null)
            rejection = AddServiceInTurn(sidecar.Service, sidecar.Checks, sidecar.Token, source, persist, replaceExistingChecks);
        return rejection is null ? null : new DefinitionError(rejection, IsOfSidecar: false);
    }

    private string? AddServiceInTurn(
        NodeService service, IReadOnlyList<CheckType> definitions, string token, DefinitionSource source, bool persist,
        bool replaceExistingChecks)
    {
        if (service.Service.Length == 0) return "Service name missing";
        definitions = source == DefinitionSource.Local ? WithOwnIds(service.Id, definitions) : WithOwnIdsIfRun(service.Id, definitions);
        if (ServiceRegistration.FindTaggedAddressError(service) is { } addressError) return addressError;
        foreach (CheckType definition in definitions)
        {
            if ((ValidateCheck(definition, source) ?? FindOwnerError(definition.CheckId, service.Id)) is { } error) return error;
        }

        if (ServiceRegistration.FindRepeatedIdError(definitions) is { } repeated) return repeated;
        definitions = [.. definitions.DistinctBy(static definition => definition.CheckId, StringComparer.OrdinalIgnoreCase)];
        HealthCheck[] records = [.. definitions.Select(definition => WithSavedResult(CheckOf(definition, service), definition))];
        if (persist && Save(() => store?.Save(new PersistedService(service, token, source), [.. Persisted()])) is { } rejection)
            return rejection;
        syncer.Pause();
        try
        {
            // Some clients repeat a registration every few seconds, and a sidecar's name follows from its service's.
            if (!state.ServiceExists(service.Id) && service.Kind != ServiceKinds.ConnectProxy
                && DefinitionRules.FindNameWarning(service.Service) is { } unresolvable)
            {
                logger.ServiceNameNotInDns(unresolvable);
            }

            DropOtherSpellings(service.Id, definitions);
            NodeService shown = central?.Apply(service, token) ?? service;
            state.AddService(shown, token, records, isNew: persist);
            if (service.Kind.Length > 0 && InactiveSettings.DescribeProxy($"service {service.Id}", service.Proxy) is { } inactive)
                logger.InactiveProxySettings(inactive);
            for (int i = 0; i < records.Length; i++) Run(records[i], definitions[i]);
            ExposeChecks(shown);
            DropOtherIds(service.Id, definitions);
            if (replaceExistingChecks) RemoveOtherChecks(service.Id, records);
        }
        finally
        {
            syncer.Resume();
        }

        return null;

        IEnumerable<PersistedCheck> Persisted() =>
            records.Select((record, i) => new PersistedCheck(record, definitions[i], token, source));
    }

    private string? RemoveServiceInTurn(string serviceId)
    {
        if (serviceId.Length == 0) return "ServiceID missing";
        NodeService? removed = state.Service(serviceId);
        serviceId = removed?.Id ?? serviceId;
        store?.DeleteService(serviceId);
        syncer.Pause();
        try
        {
            IReadOnlyList<string>? its = state.RemoveService(serviceId);
            if (its is null) logger.ServiceToRemoveUnknown(serviceId);
            foreach (string checkId in its ?? [])
            {
                StopRunning(checkId);
                DeleteFiles(checkId);
            }
        }
        finally
        {
            syncer.Resume();
        }

        central?.Forget(serviceId);
        if (removed is not null)
        {
            HideChecks(removed.Proxy);
            logger.RemovedService(serviceId);
        }

        string sidecar = SidecarRegistration.GetId(serviceId);
        return state.Service(sidecar) is { LocallyRegisteredAsSidecar: true } ? RemoveServiceInTurn(sidecar) : null;
    }

    /// <summary>
    /// Removes the service's unlisted checks. The maintenance check is controlled by the operator, so it is kept when a client replaces the
    /// checks.
    /// </summary>
    private void RemoveOtherChecks(string serviceId, HealthCheck[] stored)
    {
        foreach (HealthCheck check in state.Checks())
        {
            if (check.ServiceId != serviceId || stored.Any(other => other.CheckId == check.CheckId)) continue;
            if (check.CheckId.StartsWith(ServiceMaintenancePrefix, StringComparison.Ordinal)) continue;
            RemoveCheckInTurn(check.CheckId);
        }
    }

    /// <summary>IDs are case-insensitive, so this removes the files and running checks left under a differently cased ID.</summary>
    private void DropOtherSpellings(string serviceId, IEnumerable<CheckType> definitions)
    {
        if (state.Service(serviceId) is { } service && service.Id != serviceId) store?.DeleteService(service.Id);
        foreach (CheckType definition in definitions) DropOtherSpelling(definition.CheckId);
    }

    /// <summary>Builds the health check for a check defined within a service. An existing check keeps its status and output.</summary>
    private HealthCheck CheckOf(CheckType definition, NodeService service)
    {
        HealthCheck? previous = Previous(definition.CheckId, service.Id);
        return new HealthCheck
        {
            Node = state.NodeName,
            CheckId = definition.CheckId,
            Name = definition.Name,
            Status = previous?.Status ?? (definition.Status.Length > 0 ? definition.Status : CheckStatus.Critical),
            Output = previous?.Output ?? "",
            Notes = definition.Notes,
            ServiceId = service.Id,
            ServiceName = service.Service,
            ServiceTags = service.Tags,
            Type = definition.TypeName,
            Interval = Format(definition.IntervalNs),
            Timeout = Format(definition.TimeoutNs),
            ExposedPort = ExposedPort(definition.CheckId),
        };

        string Format(long durationNs) => settings.ReportsServiceCheckIntervals && durationNs != 0 ? GoDuration.Format(durationNs) : "";
    }

    /// <summary>
    /// Returns the previous state of a check, including under the ID it was renamed to after a conflict. Checks of other services are
    /// ignored.
    /// </summary>
    private HealthCheck? Previous(string checkId, string serviceId)
    {
        return Known(checkId) ?? Known(OtherId(checkId, serviceId));

        HealthCheck? Known(string id) => (state.Check(id) ?? _carriedOver.GetValueOrDefault(id)) is { } check
            && check.ServiceId.Equals(serviceId, StringComparison.OrdinalIgnoreCase) ? check : null;
    }

    /// <summary>Runs a file operation and returns the file system error message, or null on success.</summary>
    private static string? Save(Action change)
    {
        try
        {
            change();
            return null;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return ex.Message;
        }
    }
}

/// <summary>The reason a definition was not registered.</summary>
/// <param name="IsOfSidecar">True if the error is in the sidecar definition, in which case nothing was registered.</param>
internal sealed record DefinitionError(string Text, bool IsOfSidecar);
