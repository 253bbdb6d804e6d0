using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cache;

/// <summary>Log messages of the agent cache.</summary>
internal static partial class CacheLog
{
    [LoggerMessage(Level = LogLevel.Error, Message = "Cache fetch failed unexpectedly: type={Type}")]
    public static partial void FetchBroke(ILogger logger, Exception exception, string type);
}
