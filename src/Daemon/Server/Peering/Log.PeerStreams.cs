using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Log messages for the streams of cluster peerings. Event IDs 7100 to 7119.</summary>
internal static partial class PeerStreamLog
{
    [LoggerMessage(7100, LogLevel.Information, "peering stream connected: peer_name={Peer}")]
    public static partial void Connected(ILogger logger, string peer);

    [LoggerMessage(7101, LogLevel.Warning, "peering stream failed: peer_name={Peer} error={Error}")]
    public static partial void Failed(ILogger logger, string peer, string error);

    [LoggerMessage(7102, LogLevel.Debug, "a peer's server did not accept the stream: peer_name={Peer} error={Error}")]
    public static partial void AttemptFailed(ILogger logger, string peer, string error);

    [LoggerMessage(7103, LogLevel.Warning, "a resource is not replicated: peer_name={Peer} error={Error}")]
    public static partial void ResourceFailed(ILogger logger, string peer, string error);

    [LoggerMessage(7104, LogLevel.Information, "the peer has deleted the peering, removing its imports: peer_name={Peer}")]
    public static partial void Terminated(ILogger logger, string peer);

    [LoggerMessage(7105, LogLevel.Information, "deleted a peering and its imports: peer_name={Peer}")]
    public static partial void Deleted(ILogger logger, string peer);

    [LoggerMessage(7106, LogLevel.Warning, "failed to remove the imports of a peering, retrying: peer_name={Peer} error={Error}")]
    public static partial void RemovalFailed(ILogger logger, string peer, string error);

    [LoggerMessage(7107, LogLevel.Warning, "failed to obtain the peering certificate, retrying: backoff={Backoff} error={Error}")]
    public static partial void SigningFailed(ILogger logger, TimeSpan backoff, string error);

    [LoggerMessage(7108, LogLevel.Warning, "failed to exchange a peering secret: error={Error}")]
    public static partial void ExchangeFailed(ILogger logger, string error);
}
