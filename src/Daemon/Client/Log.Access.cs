using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Client;

/// <summary>Log messages for remote token resolution. Event IDs 5492 to 5494.</summary>
internal static partial class ClientAccessLog
{
    [LoggerMessage(5492, LogLevel.Error,
        "Error resolving token: error=\"Error communicating with the ACL Datacenter: {Error}\"")]
    public static partial void LookupFailed(ILogger logger, string error);

    [LoggerMessage(5493, LogLevel.Debug, "ACLs disabled on upstream servers, will retry")]
    public static partial void Off(ILogger logger);
}
