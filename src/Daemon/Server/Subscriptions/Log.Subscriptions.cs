using System.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Subscriptions;

internal static partial class SubscriptionLog
{
    [LoggerMessage(5473, LogLevel.Error, "gRPC conn opened but gRPC RPC is disabled, closing: conn=from={Peer}")]
    public static partial void Disabled(ILogger logger, EndPoint peer);

    [LoggerMessage(5474, LogLevel.Warning, "closed a gRPC connection that does not speak HTTP/2: conn=from={Peer}")]
    public static partial void NoHttp2(ILogger logger, EndPoint peer);

    [LoggerMessage(5476, LogLevel.Warning, "closed a gRPC connection after an HTTP/2 protocol error: conn=from={Peer} error={Fault}")]
    public static partial void BadPeer(ILogger logger, EndPoint peer, string fault);

    [LoggerMessage(5475, LogLevel.Error, "a gRPC call failed")]
    public static partial void Failed(ILogger logger, Exception fault);
}
