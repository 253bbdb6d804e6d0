using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>Log messages of the built-in proxy. Event IDs 6400 to 6419.</summary>
internal static partial class ProxyLog
{
    [LoggerMessage(6400, LogLevel.Information, "Proxy loaded config and ready to serve")]
    public static partial void Ready(ILogger logger);

    [LoggerMessage(6401, LogLevel.Information, "Parsed TLS identity: identity=\"{Identity}\"")]
    public static partial void Identity(ILogger logger, string identity);

    [LoggerMessage(6402, LogLevel.Error, "failed to watch the agent, will retry: path={Path} error=\"{Error}\"")]
    public static partial void NotFollowed(ILogger logger, string path, string error);

    [LoggerMessage(6403, LogLevel.Information, "Starting listener: listener=\"{Name}\" bind_addr={Address}")]
    public static partial void Listening(ILogger logger, string name, string address);

    [LoggerMessage(6404, LogLevel.Error, "cannot accept a connection: listener=\"{Name}\" error=\"{Error}\"")]
    public static partial void NotAccepted(ILogger logger, string name, string error);

    [LoggerMessage(6405, LogLevel.Error, "inbound connection failed: error=\"{Error}\"")]
    public static partial void InboundFailed(ILogger logger, string error);

    [LoggerMessage(6406, LogLevel.Error, "authz call failed: service={Service} error=\"{Error}\"")]
    public static partial void NotAuthorized(ILogger logger, string service, string error);

    [LoggerMessage(6407, LogLevel.Error, "authz call denied: service={Service} client={Client} reason=\"{Reason}\"")]
    public static partial void Denied(ILogger logger, string service, string client, string reason);

    [LoggerMessage(6408, LogLevel.Error, "failed to dial: upstream={Upstream} error=\"{Error}\"")]
    public static partial void OutboundFailed(ILogger logger, string upstream, string error);

    [LoggerMessage(6409, LogLevel.Error, "failed to start upstream: upstream={Upstream} error=\"{Error}\"")]
    public static partial void UpstreamNotStarted(ILogger logger, string upstream, string error);

    [LoggerMessage(6410, LogLevel.Information, "registered Consul service: service={Id}")]
    public static partial void Registered(ILogger logger, string id);

    [LoggerMessage(6411, LogLevel.Warning, "{What}: error=\"{Error}\"")]
    public static partial void RegistrationFailed(ILogger logger, string what, string error);

    [LoggerMessage(6412, LogLevel.Error, "service is not a valid connect proxy: service={Id}")]
    public static partial void NoProxy(ILogger logger, string id);
}
