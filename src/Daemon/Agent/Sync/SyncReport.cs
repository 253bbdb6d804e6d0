using Consul.Fast.Daemon.Agent.Local;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Sync;

/// <summary>The log messages and metric for one kind of sync work.</summary>
/// <param name="Blocked">Logs that ACLs denied the operation, naming the token by its accessor ID.</param>
/// <param name="BlockedMetric">The counter for ACL denials.</param>
internal sealed record SyncReport(
    Action<ILogger, string> Synced, Action<ILogger, string, string> Failed, Action<ILogger, string, string> Blocked,
    string BlockedMetric)
{
    private static readonly SyncReport Service = new(
        LogAgent.SyncedService, LogAgent.ServiceSyncFailed, LogAgent.ServiceRegistrationBlocked, "acl.blocked.service.registration");

    private static readonly SyncReport ServiceRemoval = new(
        LogAgent.DeregisteredService, LogAgent.ServiceDeregistrationFailed, LogAgent.ServiceDeregistrationBlocked,
        "acl.blocked.service.deregistration");

    private static readonly SyncReport Check = new(
        LogAgent.SyncedCheck, LogAgent.CheckSyncFailed, LogAgent.CheckRegistrationBlocked, "acl.blocked.check.registration");

    private static readonly SyncReport CheckRemoval = new(
        LogAgent.DeregisteredCheck, LogAgent.CheckDeregistrationFailed, LogAgent.CheckDeregistrationBlocked,
        "acl.blocked.check.deregistration");

    public static SyncReport Create(SyncWork work) => (work.IsCheck, work.Action) switch
    {
        (false, SyncAction.Deregister) => ServiceRemoval,
        (false, _) => Service,
        (true, SyncAction.Deregister) => CheckRemoval,
        _ => Check,
    };
}
