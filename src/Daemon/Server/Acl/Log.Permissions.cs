using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Log messages about token resolution. Tokens are identified by accessor ID. Event IDs 5496 to 5499.</summary>
internal static partial class TokenResolverLog
{
    [LoggerMessage(5496, LogLevel.Warning, "policy not found for identity: policy={Policy} accessorID={Accessor}")]
    public static partial void PolicyMissing(ILogger logger, string policy, string accessor);

    [LoggerMessage(5497, LogLevel.Warning, "role not found for identity: role={Role} accessorID={Accessor}")]
    public static partial void RoleMissing(ILogger logger, string role, string accessor);

    [LoggerMessage(5498, LogLevel.Error, "Error resolving token: accessorID={Accessor} error={Error}")]
    public static partial void Unresolved(ILogger logger, string accessor, string error);

    [LoggerMessage(5499, LogLevel.Error,
        "failed to read ACL changes from the Raft log; only the agent master token works until the log is applied: error={Error}")]
    public static partial void ReplayFailed(ILogger logger, string error);
}
