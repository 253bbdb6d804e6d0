using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Recovery;

/// <summary>Log messages about recovery from quorum loss.</summary>
internal static partial class RecoveryLog
{
    [LoggerMessage(5300, LogLevel.Warning,
        "an operator gives up the servers that are lost; the cluster goes on without them: lost=\"{Lost}\"")]
    public static partial void Recovering(ILogger logger, string lost);

    [LoggerMessage(5301, LogLevel.Warning, "the cluster goes on under another id: leader={Node}")]
    public static partial void Recovered(ILogger logger, string node);
}
