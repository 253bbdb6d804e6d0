using System.Net;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net;

/// <summary>Log messages for listening, dialing, the connection type byte and TLS.</summary>
internal static partial class TransportLog
{
    [LoggerMessage(6000, LogLevel.Information, "Listening: address={Address}")]
    public static partial void Listening(ILogger logger, IPEndPoint address);

    [LoggerMessage(6001, LogLevel.Warning, "Failed to accept connections, will retry: address={Address} error={Error}")]
    public static partial void AcceptFailed(ILogger logger, IPEndPoint address, string error);

    [LoggerMessage(6002, LogLevel.Warning, "Closed a connection, too many connections from this source: from={From}")]
    public static partial void OverLimit(ILogger logger, IPEndPoint from);

    [LoggerMessage(6003, LogLevel.Warning, "Rejected a connection: from={From} reason={Reason} byte={Mode}")]
    public static partial void Rejected(ILogger logger, IPEndPoint from, string reason, byte mode);

    [LoggerMessage(6004, LogLevel.Warning, "TLS handshake failed: from={From} reason={Reason}")]
    public static partial void HandshakeFailed(ILogger logger, IPEndPoint from, CloseReason reason);

    [LoggerMessage(6005, LogLevel.Debug, "Connection ended: from={From} reason={Reason}")]
    public static partial void Ended(ILogger logger, IPEndPoint from, CloseReason reason);

    [LoggerMessage(6006, LogLevel.Error, "Connection handler failed: from={From}")]
    public static partial void HandlerFailed(ILogger logger, IPEndPoint from, Exception exception);

    [LoggerMessage(6007, LogLevel.Information, "Loaded TLS certificates: subject={Subject} authorities={CaCount}")]
    public static partial void Loaded(ILogger logger, string subject, int caCount);

    [LoggerMessage(6008, LogLevel.Warning, "Only one of cert_file and key_file is set, no certificate is used")]
    public static partial void HalfKeyPair(ILogger logger);

    [LoggerMessage(6009, LogLevel.Error, "New TLS certificates are unusable, keeping the current certificates: error={Error}")]
    public static partial void ReloadFailed(ILogger logger, string error);

    [LoggerMessage(6010, LogLevel.Warning,
        "Open file limit is low for a server, raise the hard limit (ulimit -Hn, LimitNOFILE): limit={Limit} for_clients={ForClients}")]
    public static partial void FewFiles(ILogger logger, int limit, int forClients);

    [LoggerMessage(6011, LogLevel.Warning,
        "Open file limit almost reached, new clients wait or are rejected until others disconnect: limit={Limit}")]
    public static partial void OutOfFiles(ILogger logger, int limit);

    [LoggerMessage(6012, LogLevel.Warning,
        "The certificate's RSA key is short, replace it with a key of at least 2048 bits: file={File} bits={Bits}")]
    public static partial void ShortKey(ILogger logger, string file, int bits);
}
