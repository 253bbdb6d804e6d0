using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Enrollment;

internal static partial class HostJoinLog
{
    [LoggerMessage(9500, LogLevel.Information, "created a host token: node={Node} address={Address} admitted_by=\"{Admitter}\"")]
    public static partial void Admitted(ILogger logger, string node, string address, string admitter);

    [LoggerMessage(9501, LogLevel.Error, "failed to create the shared DNS token, retrying: error=\"{Error}\"")]
    public static partial void DnsTokenNotCreated(ILogger logger, string error);

    [LoggerMessage(9502, LogLevel.Information, "deleted the tokens of departed hosts: count={Count}")]
    public static partial void TokensDeleted(ILogger logger, int count);

    [LoggerMessage(9503, LogLevel.Error, "failed to delete the tokens of departed hosts: error=\"{Error}\"")]
    public static partial void TokensNotDeleted(ILogger logger, string error);
}
