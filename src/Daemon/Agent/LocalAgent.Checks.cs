using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent;

/// <content>Checks.</content>
internal sealed partial class LocalAgent
{
    private const string LocalScriptsDisabled =
        "Scripts are disabled on this agent; to enable, configure 'enable_script_checks' or 'enable_local_script_checks' to true";

    private const string RemoteScriptsDisabled =
        "Scripts are disabled on this agent from remote calls; to enable, configure 'enable_script_checks' to true";

    /// <summary>Adds or replaces a node or service check. An existing check keeps its status and output.</summary>
    public string? AddCheck(CheckType definition, string token, DefinitionSource source, bool persist)
    {
        lock (_gate)
        {
            string id = definition.CheckId.Length > 0 ? definition.CheckId : definition.Name;
            if (id.Length == 0) return "CheckID missing";
            if (source == DefinitionSource.Local) id = OwnId(id, definition.ServiceId, static _ => false);
            definition = definition with { CheckId = id };
            if ((ValidateCheck(definition, source) ?? FindOwnerError(id, definition.ServiceId)) is { } error) return error;
            HealthCheck? previous = Previous(id, definition.ServiceId);
            var check = new HealthCheck
            {
                Node = state.NodeName,
                CheckId = id,
                Name = definition.Name,
                Status = previous?.Status ?? (definition.Status.Length > 0 ? definition.Status : CheckStatus.Critical),
                Output = previous?.Output ?? "",
                Notes = definition.Notes,
                ServiceId = definition.ServiceId,
                // Node checks from config files report no type.
                Type = source == DefinitionSource.Remote ? definition.TypeName : "",
                Interval = GoDuration.Format(definition.IntervalNs),
                Timeout = GoDuration.Format(definition.TimeoutNs),
                ExposedPort = ExposedPort(id),
            };
            if (RegisterCheck(check, definition, token, source, persist) is { } rejection) return rejection;
            DropOtherIds(check.ServiceId, [definition]);
            return null;
        }
    }

    /// <summary>Removes a check. An unknown check is not an error.</summary>
    public string? RemoveCheck(string checkId)
    {
        if (checkId.Length == 0) return "CheckID missing";
        lock (_gate) RemoveCheckInTurn(checkId);
        return null;
    }

    /// <summary>
    /// Returns the services that have a check that has been critical past its deregistration timeout, each with that check.
    /// </summary>
    internal IReadOnlyList<(string ServiceId, string CheckId)> ServicesToReap()
    {
        lock (_gate)
        {
            if (_reapAfter.Count == 0) return [];
            var reap = new List<(string, string)>();
            foreach ((HealthCheck check, TimeSpan duration) in state.CriticalChecks())
            {
                if (check.ServiceId.Length == 0 || !_reapAfter.TryGetValue(check.CheckId, out TimeSpan after)) continue;
                if (duration > after) reap.Add((check.ServiceId, check.CheckId));
            }

            return reap;
        }
    }

    private string? ValidateCheck(CheckType definition, DefinitionSource source)
    {
        if (definition.Validate() is { } error) return $"Check is not valid: {error}";
        if (!definition.IsScript) return null;
        if (source == DefinitionSource.Local) return settings.EnableLocalScripts ? null : LocalScriptsDisabled;
        return settings.EnableRemoteScripts ? null : RemoteScriptsDisabled;
    }

    /// <summary>
    /// Returns an error if the check ID belongs to another service or to the node, otherwise null. A service that lost its check to another
    /// owner would be reported as healthy from then on.
    /// </summary>
    private string? FindOwnerError(string checkId, string serviceId)
    {
        if (LocalState.IsSerfCheck(checkId)) return DescribeReservedId(checkId);
        if (state.Check(checkId) is not { } check || check.ServiceId.Equals(serviceId, StringComparison.OrdinalIgnoreCase)) return null;
        return ServiceRegistration.FindSharedIdError(checkId, serviceId, check.ServiceId);
    }

    /// <summary>
    /// Assigns unique IDs to checks from config files whose IDs are already taken. A config file must not prevent startup, and no service
    /// may lose its check to another service.
    /// </summary>
    private List<CheckType> WithOwnIds(string serviceId, IReadOnlyList<CheckType> definitions)
    {
        var own = new List<CheckType>(definitions.Count);
        foreach (CheckType definition in definitions)
        {
            string id = OwnId(definition.CheckId, serviceId, taken => own.Any(
                other => other.CheckId.Equals(taken, StringComparison.OrdinalIgnoreCase) && !CheckKinds.SameDefinition(other, definition)));
            own.Add(definition with { CheckId = id });
        }

        return own;
    }

    /// <summary>
    /// Assigns unique IDs to conflicting checks in an API registration, which may be another instance of a service with fixed check IDs.
    /// TTL checks are not renamed, because their updates are addressed by ID and would reach the other check.
    /// </summary>
    private List<CheckType> WithOwnIdsIfRun(string serviceId, IReadOnlyList<CheckType> definitions) =>
    [
        .. definitions.Select(definition =>
            definition.TtlNs > 0 ? definition : definition with { CheckId = OwnId(definition.CheckId, serviceId, static _ => false) }),
    ];

    private static string OtherId(string id, string serviceId) => $"{id}@{(serviceId.Length > 0 ? serviceId : "node")}";

    /// <summary>Removes the renamed copy of each check that has obtained its requested ID.</summary>
    private void DropOtherIds(string serviceId, IReadOnlyList<CheckType> definitions)
    {
        foreach (CheckType definition in definitions)
        {
            string other = OtherId(definition.CheckId, serviceId);
            if (state.Check(other) is null) continue;
            if (definitions.Any(own => own.CheckId.Equals(other, StringComparison.OrdinalIgnoreCase))) continue;
            RemoveCheckInTurn(other);
        }
    }

    /// <summary>Returns the ID unchanged, or the first free alternative if another service, the node or another check uses it.</summary>
    private string OwnId(string id, string serviceId, Func<string, bool> isTaken)
    {
        string? error = FindOwnerError(id, serviceId);
        if (error is null && !isTaken(id)) return id;
        string first = OtherId(id, serviceId);
        string renamed = first;
        for (int number = 2; FindOwnerError(renamed, serviceId) is not null || isTaken(renamed); number++) renamed = $"{first}:{number}";
        // Log only once, because clients re-register repeatedly.
        if (state.Check(renamed) is null) logger.CheckRenamed(id, renamed, error ?? "another check of the service has this ID");
        return renamed;
    }

    /// <summary>
    /// Returns an error if a check in an API request has the ID of the leader's check, or of another owner's maintenance check. Such a
    /// check could end the node's sessions, or keep its owner out of maintenance mode.
    /// </summary>
    public static string? FindReservedIdError(string checkId, string serviceId)
    {
        bool isMaintenance = checkId.Equals(NodeMaintenanceCheckId, StringComparison.OrdinalIgnoreCase)
            || checkId.StartsWith(ServiceMaintenancePrefix, StringComparison.OrdinalIgnoreCase);
        string own = serviceId.Length == 0 ? NodeMaintenanceCheckId : ServiceMaintenancePrefix + serviceId;
        return LocalState.IsSerfCheck(checkId) || (isMaintenance && !checkId.Equals(own, StringComparison.OrdinalIgnoreCase))
            ? DescribeReservedId(checkId) : null;
    }

    private static string DescribeReservedId(string checkId) => $"CheckID {GoText.Quote(checkId)} is reserved; choose another ID";

    /// <summary>Returns the error for a check whose service is not registered.</summary>
    public static string DescribeMissingService(string serviceId) => $"ServiceID {GoText.Quote(serviceId)} does not exist";

    /// <param name="definition">How to run the check; null for a check with a fixed status.</param>
    private string? RegisterCheck(HealthCheck check, CheckType? definition, string token, DefinitionSource source, bool persist)
    {
        if (check.ServiceId.Length > 0)
        {
            if (state.Service(check.ServiceId) is not { } service) return DescribeMissingService(check.ServiceId);
            check = check with { ServiceId = service.Id, ServiceName = service.Service, ServiceTags = service.Tags };
        }

        check = WithSavedResult(check, definition);
        if (persist && Save(() => store?.Save(null, [new PersistedCheck(check, definition, token, source)])) is { } error) return error;
        DropOtherSpelling(check.CheckId);
        if (state.AddCheck(check, token) is { } rejection) return rejection;
        Run(check, definition);
        return null;
    }

    /// <summary>Starts a check that is already in the local state. The check keeps its current status until its first result.</summary>
    private void Run(HealthCheck check, CheckType? definition)
    {
        if (definition is null) return;
        // A definition from the data directory has no service ID and no token, and must equal the one that was registered.
        definition = definition with { CheckId = check.CheckId, ServiceId = check.ServiceId, Status = check.Status, Token = "" };
        checks.Start(ThroughProxy(check.ServiceId, definition), check.Output);
        KeepReapTime(check.CheckId, definition.DeregisterCriticalServiceAfterNs);
        ResumeSavedResult(check, definition);
    }

    private void RemoveCheckInTurn(string checkId)
    {
        checkId = state.Check(checkId)?.CheckId ?? checkId;
        DeleteFiles(checkId);
        if (state.RemoveCheck(checkId)) StopRunning(checkId);
    }

    private void StopRunning(string checkId)
    {
        checks.Stop(checkId);
        _exposed.Remove(checkId);
        _reapAfter.Remove(checkId);
        Recent?.Forget(checkId);
        logger.RemovedCheck(checkId);
    }

    private void DropOtherSpelling(string checkId)
    {
        if (state.Check(checkId) is not { } old || old.CheckId == checkId) return;
        checks.Stop(old.CheckId);
        DeleteFiles(old.CheckId);
    }

    private void DeleteFiles(string checkId)
    {
        store?.DeleteCheck(checkId);
        store?.DeleteTtl(checkId);
    }

    private void KeepReapTime(string checkId, long afterNs)
    {
        if (afterNs <= 0)
        {
            _reapAfter.Remove(checkId);
            return;
        }

        TimeSpan after = GoDuration.ToTimeSpan(afterNs);
        if (after < settings.DeregisterIntervalMin)
        {
            after = settings.DeregisterIntervalMin;
            logger.DeregisterIntervalTooShort(checkId, GoDuration.Format(after));
        }

        _reapAfter[checkId] = after;
    }
}
