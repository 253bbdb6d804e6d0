using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Log messages for ACL filtering. Event ID 5495.</summary>
internal static partial class AccessLog
{
    [LoggerMessage(5495, LogLevel.Debug, "dropping {Kind} from result due to ACLs: name={Name}")]
    public static partial void Dropped(ILogger logger, string kind, string name);
}
