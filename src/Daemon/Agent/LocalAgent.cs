using Consul.Fast.Daemon.Agent.Central;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Agent.Sync;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Net;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent;

/// <summary>
/// Registers and removes the services and checks of this agent: the files, the local state and the running checks change
/// together here and nowhere else, the files first, so that a fault means that nothing was done. Thread safe; operations take
/// turns. Faults come as texts, null is success.
/// </summary>
/// <remarks>The synchronous operations wait for the disk, so the running agent calls them only through <see cref="Changes"/>.</remarks>
/// <param name="changes">Becomes <see cref="Changes"/>.</param>
/// <param name="store">Where registrations outlive the process; null in development mode.</param>
/// <param name="central">What the configuration entries say; null when they are not to count.</param>
internal sealed partial class LocalAgent(
    AgentSettings settings, LocalState state, StateSyncer syncer, CheckSet checks, AgentStore? store, CentralSettings? central,
    WorkQueue changes, ILogger logger)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TimeSpan> _reapAfter = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Checks as they were before a reload; empty otherwise.</summary>
    private Dictionary<string, HealthCheck> _carriedOver = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Runs registrations, deregistrations and reloads in order of arrival, off the thread pool.</summary>
    public WorkQueue Changes => changes;

    public LocalState State => state;

    public StateSyncer Syncer => syncer;

    public CheckSet RunningChecks => checks;

    /// <summary>
    /// Adds or replaces a service with its checks. Checks of it that are not listed stay, unless they are to be replaced.
    /// </summary>
    /// <param name="persist">Keep it over restarts: right for everything that came through the API.</param>
    public string? AddService(
        NodeService service, IReadOnlyList<CheckType> definitions, string token, DefinitionSource source, bool persist,
        bool replaceExistingChecks = false)
    {
        lock (_gate) return AddServiceInTurn(service, definitions, token, source, persist, replaceExistingChecks);
    }

    /// <summary>Finds out what the configuration entries say for the services of a definition, before they are added.</summary>
    public async ValueTask<string?> AskSettingsAsync(ServiceDefinition definition, string token)
    {
        if (central is null) return null;
        NodeService service = ServiceConversion.ToService(definition);
        if (await central.AskAsync(service, token) is { } fault) return fault;
        return SidecarRegistration.WhoOf(definition, token) is var (sidecar, its) ? await central.AskAsync(sidecar, its) : null;
    }

    /// <summary>Shows a service with the settings that count now.</summary>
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

    /// <summary>Adds the service of a definition with its checks, and the sidecar that it asks for.</summary>
    /// <param name="token">What they are synced with, unless the sidecar has its own.</param>
    /// <param name="persist">Keep them over restarts: right for everything that came through the API.</param>
    public DefinitionFault? AddDefinition(
        ServiceDefinition definition, string token, DefinitionSource source, bool persist, bool replaceExistingChecks = false)
    {
        lock (_gate) return AddDefinitionInTurn(definition, token, source, persist, replaceExistingChecks);
    }

    /// <summary>Removes a service with its checks and its sidecar. An unknown one is no fault.</summary>
    public string? RemoveService(string serviceId)
    {
        lock (_gate) return RemoveServiceInTurn(serviceId);
    }

    /// <summary>Stops all checks; what is registered stays registered.</summary>
    public void StopChecks()
    {
        lock (_gate) checks.StopAll();
    }

    private DefinitionFault? AddDefinitionInTurn(
        ServiceDefinition definition, string token, DefinitionSource source, bool persist, bool replaceExistingChecks)
    {
        var sidecar = SidecarRegistration.Of(definition, token, settings, state.Services(), out string? invalid);
        if (invalid is not null) return new DefinitionFault(invalid, IsOfSidecar: true);
        string? refused = AddServiceInTurn(
            ServiceConversion.ToService(definition), ServiceRegistration.ChecksOf(definition), token, source, persist,
            replaceExistingChecks);
        if (refused is null && sidecar is not null)
            refused = AddServiceInTurn(sidecar.Service, sidecar.Checks, sidecar.Token, source, persist, replaceExistingChecks);
        return refused is null ? null : new DefinitionFault(refused, IsOfSidecar: false);
    }

    private string? AddServiceInTurn(
        NodeService service, IReadOnlyList<CheckType> definitions, string token, DefinitionSource source, bool persist,
        bool replaceExistingChecks)
    {
        if (service.Service.Length == 0) return "Service name missing";
        definitions = source == DefinitionSource.Local ? WithOwnIds(service.Id, definitions) : WithOwnIdsIfRun(service.Id, definitions);
        if (ServiceRegistration.TaggedAddressFault(service) is { } addressFault) return addressFault;
        foreach (CheckType definition in definitions)
        {
            if ((CheckFault(definition, source) ?? OwnerFault(definition.CheckId, service.Id)) is { } fault) return fault;
        }

        if (ServiceRegistration.RepeatedIdFault(definitions) is { } repeated) return repeated;
        definitions = [.. definitions.DistinctBy(static definition => definition.CheckId, StringComparer.OrdinalIgnoreCase)];
        HealthCheck[] records = [.. definitions.Select(definition => WithSavedResult(CheckOf(definition, service), definition))];
        if (persist && Save(() => store?.Save(new PersistedService(service, token, source), Persisted())) is { } refused) return refused;
        syncer.Pause();
        try
        {
            DropOtherSpellings(service.Id, definitions);
            NodeService shown = central?.Apply(service, token) ?? service;
            state.AddService(shown, token, records, isNew: persist);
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
        if (Save(() => store?.DeleteService(serviceId)) is { } fault) return fault;
        syncer.Pause();
        try
        {
            IReadOnlyList<string>? its = state.RemoveService(serviceId);
            if (its is null) logger.ServiceToRemoveUnknown(serviceId);
            foreach (string checkId in its ?? [])
            {
                StopRunning(checkId);
                // A file that stays is removed at the next start, which finds no service for it.
                if (DeleteFiles(checkId) is { } left) logger.CheckNotRemoved(checkId, left);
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

        string sidecar = SidecarRegistration.IdOf(serviceId);
        return state.Service(sidecar) is { LocallyRegisteredAsSidecar: true } ? RemoveServiceInTurn(sidecar) : null;
    }

    /// <summary>Maintenance mode belongs to the operator, and stays when a client replaces the checks.</summary>
    private void RemoveOtherChecks(string serviceId, HealthCheck[] kept)
    {
        foreach (HealthCheck check in state.Checks())
        {
            if (check.ServiceId != serviceId || kept.Any(other => other.CheckId == check.CheckId)) continue;
            if (check.CheckId.StartsWith(ServiceMaintenancePrefix, StringComparison.Ordinal)) continue;
            if (RemoveCheckInTurn(check.CheckId) is { } fault) logger.CheckNotRemoved(check.CheckId, fault);
        }
    }

    /// <summary>Ids that differ only in case are one: files and running checks of the former spelling must not stay behind.</summary>
    private void DropOtherSpellings(string serviceId, IEnumerable<CheckType> definitions)
    {
        if (state.Service(serviceId) is { } service && service.Id != serviceId
            && Save(() => store?.DeleteService(service.Id)) is { } serviceLeft)
        {
            logger.ServiceFileNotRemoved(service.Id, serviceLeft);
        }

        foreach (CheckType definition in definitions) DropOtherSpelling(definition.CheckId);
    }

    /// <summary>The record of a check that was defined inside a service; a check that exists keeps its result.</summary>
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
            ExposedPort = ExposedPort(definition.CheckId),
        };
    }

    /// <summary>
    /// What is known of a check already, be it under the id it had while another had this one. A check of another service says
    /// nothing about it.
    /// </summary>
    private HealthCheck? Previous(string checkId, string serviceId)
    {
        return Known(checkId) ?? Known(OtherId(checkId, serviceId));

        HealthCheck? Known(string id) => (state.Check(id) ?? _carriedOver.GetValueOrDefault(id)) is { } check
            && check.ServiceId.Equals(serviceId, StringComparison.OrdinalIgnoreCase) ? check : null;
    }

    /// <summary>Runs a change of files; the file system's fault becomes the operation's.</summary>
    private static string? Save(Action change)
    {
        try
        {
            change();
            return null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return fault.Message;
        }
    }
}

/// <summary>Why a definition was not registered.</summary>
/// <param name="IsOfSidecar">The fault is in its sidecar, and nothing was registered.</param>
internal sealed record DefinitionFault(string Text, bool IsOfSidecar);
