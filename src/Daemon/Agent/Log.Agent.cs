using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent;

internal static partial class LogAgent
{
    [LoggerMessage(5600, LogLevel.Information, "Synced node info")]
    public static partial void SyncedNodeInfo(this ILogger logger);

    [LoggerMessage(5601, LogLevel.Information, "Synced service: service={ServiceId}")]
    public static partial void SyncedService(this ILogger logger, string serviceId);

    [LoggerMessage(5602, LogLevel.Information, "Synced check: check={CheckId}")]
    public static partial void SyncedCheck(this ILogger logger, string checkId);

    [LoggerMessage(5603, LogLevel.Information, "Deregistered service: service={ServiceId}")]
    public static partial void DeregisteredService(this ILogger logger, string serviceId);

    [LoggerMessage(5604, LogLevel.Information, "Deregistered check: check={CheckId}")]
    public static partial void DeregisteredCheck(this ILogger logger, string checkId);

    [LoggerMessage(5605, LogLevel.Debug, "Node info in sync")]
    public static partial void NodeInfoInSync(this ILogger logger);

    [LoggerMessage(5606, LogLevel.Debug, "Service in sync: service={ServiceId}")]
    public static partial void ServiceInSync(this ILogger logger, string serviceId);

    [LoggerMessage(5607, LogLevel.Debug, "Check in sync: check={CheckId}")]
    public static partial void CheckInSync(this ILogger logger, string checkId);

    [LoggerMessage(5608, LogLevel.Warning, "Syncing service failed.: service={ServiceId} error={Error}")]
    public static partial void ServiceSyncFailed(this ILogger logger, string serviceId, string error);

    [LoggerMessage(5609, LogLevel.Warning, "Syncing check failed.: check={CheckId} error={Error}")]
    public static partial void CheckSyncFailed(this ILogger logger, string checkId, string error);

    [LoggerMessage(5610, LogLevel.Warning, "Deregistering service failed.: service={ServiceId} error={Error}")]
    public static partial void ServiceDeregistrationFailed(this ILogger logger, string serviceId, string error);

    [LoggerMessage(5611, LogLevel.Warning, "Deregistering check failed.: check={CheckId} error={Error}")]
    public static partial void CheckDeregistrationFailed(this ILogger logger, string checkId, string error);

    [LoggerMessage(5612, LogLevel.Warning, "Node info update blocked by ACLs: node={Node} accessorID={Accessor}")]
    public static partial void NodeInfoBlocked(this ILogger logger, string node, string accessor);

    [LoggerMessage(5613, LogLevel.Warning, "Service registration blocked by ACLs: service={ServiceId} accessorID={Accessor}")]
    public static partial void ServiceRegistrationBlocked(this ILogger logger, string serviceId, string accessor);

    [LoggerMessage(5614, LogLevel.Warning, "Service deregistration blocked by ACLs: service={ServiceId} accessorID={Accessor}")]
    public static partial void ServiceDeregistrationBlocked(this ILogger logger, string serviceId, string accessor);

    [LoggerMessage(5615, LogLevel.Warning, "Check registration blocked by ACLs: check={CheckId} accessorID={Accessor}")]
    public static partial void CheckRegistrationBlocked(this ILogger logger, string checkId, string accessor);

    [LoggerMessage(5616, LogLevel.Warning, "Check deregistration blocked by ACLs: check={CheckId} accessorID={Accessor}")]
    public static partial void CheckDeregistrationBlocked(this ILogger logger, string checkId, string accessor);

    [LoggerMessage(EventId = 5617, Message = "failed to sync remote state: error={Error}")]
    public static partial void FullSyncFailed(this ILogger logger, LogLevel level, string error);

    [LoggerMessage(EventId = 5618, Message = "failed to sync changes: error={Error}")]
    public static partial void PartialSyncFailed(this ILogger logger, LogLevel level, string error);

    [LoggerMessage(5619, LogLevel.Information, "started state syncer")]
    public static partial void StartedSyncer(this ILogger logger);

    [LoggerMessage(5620, LogLevel.Warning, "Ignoring temporary file: file={File}")]
    public static partial void IgnoringTemporaryFile(this ILogger logger, string file);

    [LoggerMessage(5621, LogLevel.Warning, "service exists with invalid source, purging: file={File}")]
    public static partial void PurgingServiceOfUnknownSource(this ILogger logger, string file);

    [LoggerMessage(5622, LogLevel.Error, "Failed decoding service file: file={File} error={Error}")]
    public static partial void ServiceFileUnreadable(this ILogger logger, string file, string error);

    [LoggerMessage(5623, LogLevel.Warning, "check exists with invalid source, purging: file={File}")]
    public static partial void PurgingCheckOfUnknownSource(this ILogger logger, string file);

    [LoggerMessage(5624, LogLevel.Error, "Failed decoding check backup: file={File} error={Error}")]
    public static partial void CheckFileUnreadable(this ILogger logger, string file, string error);

    [LoggerMessage(5625, LogLevel.Warning, "Failed to deregister service: service={ServiceId} error=\"Service does not exist\"")]
    public static partial void ServiceToRemoveUnknown(this ILogger logger, string serviceId);

    [LoggerMessage(5626, LogLevel.Debug, "removed service: service={ServiceId}")]
    public static partial void RemovedService(this ILogger logger, string serviceId);

    [LoggerMessage(5627, LogLevel.Debug, "removed check: check={CheckId}")]
    public static partial void RemovedCheck(this ILogger logger, string checkId);

    [LoggerMessage(5630, LogLevel.Warning, "check has deregister interval below minimum: check={CheckId} minimum_interval={Minimum}")]
    public static partial void DeregisterIntervalTooShort(this ILogger logger, string checkId, string minimum);

    [LoggerMessage(5631, LogLevel.Information, "entered maintenance mode: check={CheckId}")]
    public static partial void EnteredMaintenance(this ILogger logger, string checkId);

    [LoggerMessage(5632, LogLevel.Information, "left maintenance mode: check={CheckId}")]
    public static partial void LeftMaintenance(this ILogger logger, string checkId);

    [LoggerMessage(5633, LogLevel.Debug, "service exists, not restoring from file: service={ServiceId}")]
    public static partial void ServiceConfiguredToo(this ILogger logger, string serviceId);

    [LoggerMessage(5634, LogLevel.Debug, "restored service definition from file: service={ServiceId}")]
    public static partial void RestoredService(this ILogger logger, string serviceId);

    [LoggerMessage(5635, LogLevel.Debug, "check exists, not restoring from file: check={CheckId}")]
    public static partial void CheckConfiguredToo(this ILogger logger, string checkId);

    [LoggerMessage(5636, LogLevel.Debug, "restored health check from file: check={CheckId}")]
    public static partial void RestoredCheck(this ILogger logger, string checkId);

    [LoggerMessage(5637, LogLevel.Warning, "Failed to restore check: check={CheckId} error={Error}")]
    public static partial void CheckNotRestored(this ILogger logger, string checkId, string error);

    [LoggerMessage(5638, LogLevel.Error,
        "unable to deregister service after check has been critical for too long: service={ServiceId} error={Error}")]
    public static partial void ReapFailed(this ILogger logger, string serviceId, string error);

    [LoggerMessage(5639, LogLevel.Information,
        "Check for service has been critical for too long; deregistered service: service={ServiceId} check={CheckId}")]
    public static partial void ReapedService(this ILogger logger, string serviceId, string checkId);

    [LoggerMessage(5640, LogLevel.Warning, "Dropped logs during monitor request: dropped_count={Count}")]
    public static partial void MonitorDroppedLines(this ILogger logger, long count);

    [LoggerMessage(5641, LogLevel.Warning, "Syncing node info failed.: node={Node} error={Error}")]
    public static partial void NodeInfoRejected(this ILogger logger, string node, string error);

    [LoggerMessage(5643, LogLevel.Warning, "service file was damaged, restored from its backup: service={ServiceId}")]
    public static partial void ServiceFileRepaired(this ILogger logger, string serviceId);

    [LoggerMessage(5644, LogLevel.Warning, "check file was damaged, restored from its backup: check={CheckId}")]
    public static partial void CheckFileRepaired(this ILogger logger, string checkId);

    [LoggerMessage(5645, LogLevel.Warning, "failed to back up a registration: file={File} error={Error}")]
    public static partial void BackupNotPersisted(this ILogger logger, string file, string error);

    [LoggerMessage(5646, LogLevel.Warning, "check was assigned a new ID: check={CheckId} new_id={NewId} error={Error}")]
    public static partial void CheckRenamed(this ILogger logger, string checkId, string newId, string error);

    [LoggerMessage(5650, LogLevel.Warning, "failed to fetch central service config: service={ServiceId} error={Error}")]
    public static partial void SettingsUnknown(this ILogger logger, string serviceId, string error);

    [LoggerMessage(5651, LogLevel.Warning, "failed to persist central service config: service={ServiceId} error={Error}")]
    public static partial void SettingsNotPersisted(this ILogger logger, string serviceId, string error);

    [LoggerMessage(5652, LogLevel.Error, "no ports available to expose check: check={CheckId}")]
    public static partial void NoPortToExpose(this ILogger logger, string checkId);

    [LoggerMessage(5659, LogLevel.Warning, "{Warning}")]
    public static partial void InactiveProxySettings(this ILogger logger, string warning);

    [LoggerMessage(5694, LogLevel.Warning, "cannot use the file that keeps the status of checks over a restart: path={Path} error={Error}")]
    public static partial void CheckResultsNotPersisted(this ILogger logger, string path, string error);

    [LoggerMessage(5695, LogLevel.Error,
        "cannot store deregistrations or maintenance mode, retrying; a restart would undo them: data_dir={Path} error={Error}")]
    public static partial void ChangesNotStored(this ILogger logger, string path, string error);

    [LoggerMessage(5696, LogLevel.Information, "all deregistrations and changes of maintenance mode are stored")]
    public static partial void PendingChangesStored(this ILogger logger);

    [LoggerMessage(5697, LogLevel.Warning, "{Warning}")]
    public static partial void ServiceNameNotInDns(this ILogger logger, string warning);
}
