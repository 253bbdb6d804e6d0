using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Warning, "Cannot follow {Subject}; keeping the last result and retrying. {Cause}")]
    public static partial void StreamFailed(this ILogger logger, string subject, string cause);

    [LoggerMessage(2, LogLevel.Information, "Following {Subject} again.")]
    public static partial void StreamRecovered(this ILogger logger, string subject);

    [LoggerMessage(3, LogLevel.Warning, "Changes to {Subject} may be delayed: the stream's server has no contact with the leader.")]
    public static partial void StreamIsStale(this ILogger logger, string subject);

    [LoggerMessage(4, LogLevel.Information, "Changes to {Subject} are current again.")]
    public static partial void StreamIsCurrent(this ILogger logger, string subject);

    [LoggerMessage(5, LogLevel.Error, "A change callback for {Subject} failed.")]
    public static partial void CallbackFailed(this ILogger logger, string subject, Exception error);

    [LoggerMessage(6, LogLevel.Information, "Registered the service instance {ServiceId}.")]
    public static partial void Registered(this ILogger logger, string serviceId);

    [LoggerMessage(7, LogLevel.Warning, "Cannot register the service instance {ServiceId} or update its check; retrying. {Cause}")]
    public static partial void RegistrationFailed(this ILogger logger, string serviceId, string cause);

    [LoggerMessage(8, LogLevel.Information, "Deregistered the service instance {ServiceId}.")]
    public static partial void Deregistered(this ILogger logger, string serviceId);

    [LoggerMessage(9, LogLevel.Warning, "Cannot deregister the service instance {ServiceId}; its check will expire. {Cause}")]
    public static partial void DeregistrationFailed(this ILogger logger, string serviceId, string cause);

    [LoggerMessage(10, LogLevel.Error, "The health checks of the service instance {ServiceId} could not run.")]
    public static partial void HealthChecksFailed(this ILogger logger, string serviceId, Exception error);

    [LoggerMessage(11, LogLevel.Warning, "The agent warned about the request for {Path}: {Warning}")]
    public static partial void AgentWarned(this ILogger logger, string path, string warning);

    [LoggerMessage(12, LogLevel.Warning, "The service {Name} has no healthy instance that the token may read; its name falls back to DNS.")]
    public static partial void NoHealthyInstance(this ILogger logger, string name);

    [LoggerMessage(13, LogLevel.Warning, "The name {Name} falls back to DNS until the agent responds. {Cause}")]
    public static partial void ResolvingWithoutAgent(this ILogger logger, string name, string cause);

    [LoggerMessage(14, LogLevel.Warning, "No healthy instance has the scheme and the endpoint of {Address}; it falls back to DNS.")]
    public static partial void NoMatchingEndpoint(this ILogger logger, string address);

    [LoggerMessage(15, LogLevel.Information, "Following {Subject} with blocking queries, because the agent or its servers run Consul.")]
    public static partial void UsingBlockingQueries(this ILogger logger, string subject);

    [LoggerMessage(16, LogLevel.Warning, "Starting without settings. {Cause}")]
    public static partial void NoSettings(this ILogger logger, string cause);

    [LoggerMessage(17, LogLevel.Warning, "The key {Key} is not valid JSON; keeping its last settings. {Cause}")]
    public static partial void InvalidJson(this ILogger logger, string key, string cause);

    [LoggerMessage(18, LogLevel.Warning, "The agent is on another host or network, so clients may not reach {ServiceId} at {Address}. "
        + "Set ConsulRegistrationOptions.Address, and Port if it is mapped.")]
    public static partial void AddressIsUncertain(this ILogger logger, string serviceId, string address);

    [LoggerMessage(19, LogLevel.Warning, "The service instance {ServiceId} is registered at {Address}, which other hosts cannot reach. "
        + "Listen on another address, or set ConsulRegistrationOptions.Address if that is intended.")]
    public static partial void AddressIsLoopback(this ILogger logger, string serviceId, string address);

    [LoggerMessage(20, LogLevel.Debug, "Cannot find out whether the cluster is confined to this host; retrying. {Cause}")]
    public static partial void LeaderLookupFailed(this ILogger logger, string cause);

    [LoggerMessage(21, LogLevel.Warning, "Ignoring the setting {Setting}: {Reason}.")]
    public static partial void SettingIgnored(this ILogger logger, string setting, string reason);

    [LoggerMessage(22, LogLevel.Warning, "The name {Name} resolves to a service in the catalog instead of through DNS. "
        + "If it means a host, set ConsulDiscoveryOptions.ResolveDottedNames to false.")]
    public static partial void DottedNameIsService(this ILogger logger, string name);
}
