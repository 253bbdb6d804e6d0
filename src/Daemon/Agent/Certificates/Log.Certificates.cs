using System.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>Log messages about the agent's certificate. New event IDs are from 6420 to 6439.</summary>
internal static partial class CertificateLog
{
    [LoggerMessage(6420, LogLevel.Information, "automatically upgraded to TLS")]
    public static partial void Upgraded(ILogger logger);

    [LoggerMessage(6421, LogLevel.Error, "{Method} RPC failed: addr={Server} error=\"{Error}\"")]
    public static partial void NotSigned(ILogger logger, string method, IPEndPoint server, string error);

    [LoggerMessage(6422, LogLevel.Error, "no {Kind} server addresses available for use; set {Key}")]
    public static partial void NoServers(ILogger logger, string kind, string key);

    [LoggerMessage(6423, LogLevel.Error, "No servers successfully responded to the {Kind} request: retry_in={Delay}")]
    public static partial void WillRetry(ILogger logger, string kind, TimeSpan delay);

    [LoggerMessage(6424, LogLevel.Error, "cannot use the certificate issued by the servers: error=\"{Error}\"")]
    public static partial void NotUsable(ILogger logger, string error);

    [LoggerMessage(6425, LogLevel.Warning, "cannot find a server for the first certificate: error=\"{Error}\"")]
    public static partial void NotResolved(ILogger logger, string error);

    [LoggerMessage(6426, LogLevel.Warning, "agent's client certificate has expired")]
    public static partial void Expired(ILogger logger);

    [LoggerMessage(6427, LogLevel.Warning, "failed to watch the agent's client certificate: error=\"{Error}\"")]
    public static partial void NotRenewed(ILogger logger, string error);

    [LoggerMessage(6428, LogLevel.Information, "retrieving initial agent auto configuration remotely")]
    public static partial void RequestingSettings(ILogger logger);

    [LoggerMessage(6429, LogLevel.Information, "read persisted configuration: path={Path}")]
    public static partial void SettingsRead(ILogger logger, string path);

    [LoggerMessage(6430, LogLevel.Error, "Failed to read intro token from file: error=\"{Error}\"")]
    public static partial void NoIntroToken(ILogger logger, string error);

    [LoggerMessage(6431, LogLevel.Error, "failed to write auto-config data; the next start may need an intro token: error=\"{Error}\"")]
    public static partial void SettingsNotPersisted(ILogger logger, string error);

    [LoggerMessage(6432, LogLevel.Information, "using the persisted certificate until a server issues a new one: path={Path}")]
    public static partial void Restored(ILogger logger, string path);

    [LoggerMessage(6433, LogLevel.Warning, "cannot use the persisted certificate, waiting for a server: reason=\"{Reason}\"")]
    public static partial void NotRestored(ILogger logger, string reason);

    [LoggerMessage(6434, LogLevel.Error, "failed to persist the certificate; the next start may wait for a server: error=\"{Error}\"")]
    public static partial void NotPersisted(ILogger logger, string error);

    [LoggerMessage(6435, LogLevel.Warning,
        "no ca_file is set, so servers are verified with the persisted CAs; if the CA was replaced, set ca_file or remove {Path}")]
    public static partial void TrustsPersistedCas(ILogger logger, string path);

    [LoggerMessage(6436, LogLevel.Information, "auto_config.server_addresses has changed, requesting the configuration again")]
    public static partial void ServersChanged(ILogger logger);

    [LoggerMessage(6437, LogLevel.Warning, "no server sent a new configuration, using the persisted one: path={Path}")]
    public static partial void SettingsNotRefreshed(ILogger logger, string path);

    [LoggerMessage(6438, LogLevel.Warning, "the agent token no longer exists, enrolling again with the intro token")]
    public static partial void TokenLost(ILogger logger);

    [LoggerMessage(6439, LogLevel.Error,
        "cannot get a new agent token; if the intro token has expired or is missing, provide a new one: retry_in={Delay}")]
    public static partial void TokenNotReplaced(ILogger logger, TimeSpan delay);

    [LoggerMessage(5880, LogLevel.Warning, "ignoring join addresses from the servers that are templates or cloud auto-join entries")]
    public static partial void JoinEntryIgnored(ILogger logger);

    [LoggerMessage(5648, LogLevel.Warning,
        "The TLS certificate expires soon, replace the file to reload it: file={File} expires={Expires} time_left={Left}")]
    public static partial void CertificateExpiresSoon(this ILogger logger, string file, DateTime expires, TimeSpan left);

    [LoggerMessage(5649, LogLevel.Error,
        "The TLS certificate has expired, replace the file to reload it: file={File} expired={Expired}")]
    public static partial void CertificateExpired(this ILogger logger, string file, DateTime expired);

    [LoggerMessage(6457, LogLevel.Error,
        "The TLS certificate or its CA is not valid yet, check the clocks of this host and of the issuer: file={File} valid_from={Start}")]
    public static partial void CertificateNotValidYet(this ILogger logger, string file, DateTime start);

    [LoggerMessage(6458, LogLevel.Warning,
        "a mesh certificate is not valid yet, check the clocks of this host and of the leader: id={Id} valid_from={Start}")]
    public static partial void LeafNotValidYet(ILogger logger, string id, DateTime start);

    [LoggerMessage(6456, LogLevel.Warning,
        "A CA of the TLS certificate expires soon or has expired, rotate it: subject=\"{Subject}\" expiry={Expiry}")]
    public static partial void CaExpires(this ILogger logger, string subject, DateTime expiry);
}
