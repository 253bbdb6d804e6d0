using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent;

/// <content>Maintenance mode: a critical check that is never run.</content>
internal sealed partial class LocalAgent
{
    /// <summary>The ID of the node maintenance check, and the ID prefix of service maintenance checks.</summary>
    public const string NodeMaintenanceCheckId = "_node_maintenance";

    public const string ServiceMaintenancePrefix = "_service_maintenance:";

    private const string MaintenanceType = "maintenance";

    /// <summary>Puts the node into maintenance mode. If it is already in maintenance mode, the original reason is kept.</summary>
    public string? EnableNodeMaintenance(string reason, string token) =>
        EnableMaintenance(NodeMaintenanceCheckId, "Node Maintenance Mode", "node", null, reason, token);

    public string? DisableNodeMaintenance() => DisableMaintenance(NodeMaintenanceCheckId);

    /// <summary>Puts a service into maintenance mode. The service must exist.</summary>
    public string? EnableServiceMaintenance(string serviceId, string reason, string token) =>
        EnableMaintenance(ServiceMaintenancePrefix + serviceId, "Service Maintenance Mode", "service", serviceId, reason, token);

    public string? DisableServiceMaintenance(string serviceId) => DisableMaintenance(ServiceMaintenancePrefix + serviceId);

    private string? EnableMaintenance(string checkId, string name, string what, string? serviceId, string reason, string token)
    {
        lock (_gate)
        {
            // A repeated request replaces the token, so that it can be rotated without returning the instance to service.
            if (state.Check(checkId) is { } enabled)
                return state.CheckToken(checkId) == token ? null : StoreMaintenance(enabled, token);
            if (reason.Length == 0)
            {
                reason = $"Maintenance mode is enabled for this {what}, but no reason was provided. This is a default message.";
            }

            var check = new HealthCheck
            {
                Node = state.NodeName,
                CheckId = checkId,
                Name = name,
                Notes = reason,
                ServiceId = serviceId ?? "",
                Status = CheckStatus.Critical,
                Type = MaintenanceType,
            };
            if (StoreMaintenance(check, token) is { } error) return error;
            logger.EnteredMaintenance(checkId);
            return null;
        }
    }

    private string? StoreMaintenance(HealthCheck check, string token)
    {
        if (RegisterCheck(check, null, token, DefinitionSource.Local, persist: false) is { } error) return error;
        store?.SaveMaintenance(new PersistedCheck(state.Check(check.CheckId)!, null, token, DefinitionSource.Local));
        return null;
    }

    private string? DisableMaintenance(string checkId)
    {
        lock (_gate)
        {
            if (state.Check(checkId) is null) return null;
            RemoveCheckInTurn(checkId);
            logger.LeftMaintenance(checkId);
            return null;
        }
    }
}
