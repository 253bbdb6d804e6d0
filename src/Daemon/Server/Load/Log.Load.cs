using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Load;

/// <summary>Log messages about a server's load. Event ID 6870.</summary>
internal static partial class LoadLog
{
    [LoggerMessage(6870, LogLevel.Warning, "performance is limited: cause={Cause} remedy={Remedy}")]
    public static partial void BottleneckFound(ILogger logger, string cause, string remedy);
}
