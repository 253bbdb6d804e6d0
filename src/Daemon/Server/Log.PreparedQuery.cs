using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>Log messages for prepared queries. Event IDs 5490 to 5499.</summary>
internal static partial class PreparedQueryLog
{
    [LoggerMessage(
        5490, LogLevel.Warning, "Failed querying for service in datacenter: service={Service} datacenter={Datacenter} error={Error}")]
    public static partial void DatacenterFailed(ILogger logger, string service, string datacenter, string error);

    [LoggerMessage(5491, LogLevel.Warning, "Prepared Query using near=_ip requires the source IP to be set but none was provided. "
        + "No distance sorting will be done.")]
    public static partial void SourceIpMissing(ILogger logger);
}
