using Consul.Fast.Daemon.Grpc.Subscriptions;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>Log messages about materialized service views.</summary>
internal static partial class ViewLog
{
    [LoggerMessage(Level = LogLevel.Error, Message = "subscribe call failed: err={Error} topic={Topic} key={Key} failure_count={Failures}")]
    public static partial void Failed(ILogger logger, string error, SubscriptionTopic topic, string key, int failures);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "server is behind this agent's view and the leader cannot be read; keeping the newer result: err={Error} key={Key}")]
    public static partial void LeaderReadFailed(ILogger logger, string error, string key);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Server closed an unused streaming connection; without streaming, health uses blocking queries: server={Server}")]
    public static partial void NotOffered(ILogger logger, string server);
}
