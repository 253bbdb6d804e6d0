using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Import;

/// <summary>Log messages for the agreement on which server imports Consul's data.</summary>
internal static partial class AgreementLog
{
    [LoggerMessage(5388, LogLevel.Information, "joining the cluster that imported Consul's data; Consul's files are unchanged, and going "
        + "back to them loses all later writes: server={Server} term={Term} index={Index}")]
    public static partial void Following(ILogger logger, string server, ulong term, ulong index);
}
