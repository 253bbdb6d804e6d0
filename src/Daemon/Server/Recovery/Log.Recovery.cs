using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Recovery;

/// <summary>Log messages about recovery from quorum loss.</summary>
internal static partial class RecoveryLog
{
    [LoggerMessage(5300, LogLevel.Warning,
        "operator started a recovery; the cluster continues without the lost servers: lost=\"{Lost}\"")]
    public static partial void Recovering(ILogger logger, string lost);

    [LoggerMessage(5301, LogLevel.Warning, "cluster recovered with a new cluster ID: leader={Node}")]
    public static partial void Recovered(ILogger logger, string node);
}
