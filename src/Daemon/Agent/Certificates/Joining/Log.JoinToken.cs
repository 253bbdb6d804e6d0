using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates.Joining;

internal static partial class JoinTokenLog
{
    [LoggerMessage(9510, LogLevel.Information, "received this host's credentials from the leader: datacenter={Datacenter}")]
    public static partial void Joined(ILogger logger, string datacenter);

    [LoggerMessage(9511, LogLevel.Error, "failed to join the cluster, retrying: error=\"{Error}\"")]
    public static partial void NotJoined(ILogger logger, string error);

    [LoggerMessage(9512, LogLevel.Warning, "failed to get this host's credentials, retrying: reason=\"{Reason}\" error=\"{Error}\"")]
    public static partial void NotRefreshed(ILogger logger, string reason, string error);

    [LoggerMessage(9513, LogLevel.Warning, "failed to read the configuration again, using the previous join token: error=\"{Error}\"")]
    public static partial void ConfigUnreadable(ILogger logger, string error);

    [LoggerMessage(9514, LogLevel.Information,
        "this server token only joins a running cluster; if all servers have lost their data, start them with -restore")]
    public static partial void OnlyJoins(ILogger logger);
}
