using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates.Renewal;

internal static partial class RenewalLog
{
    [LoggerMessage(6450, LogLevel.Information, "renewed the agent's certificate: expires={Expires}")]
    public static partial void Renewed(ILogger logger, DateTime expires);

    [LoggerMessage(6451, LogLevel.Warning, "failed to renew the agent's certificate, retrying: error=\"{Error}\" expires={Expires}")]
    public static partial void NotRenewed(ILogger logger, string error, DateTime expires);

    [LoggerMessage(6452, LogLevel.Information, "adopted a new CA history: version={Version} ca={Ca}")]
    public static partial void HistoryAdopted(ILogger logger, int version, string ca);

    [LoggerMessage(6453, LogLevel.Error, "the configured TLS files are unusable, continuing with the previous ones: error=\"{Error}\"")]
    public static partial void FilesRejected(ILogger logger, string error);

    [LoggerMessage(6454, LogLevel.Warning, "ignoring a persisted TLS file: directory={Directory} error=\"{Error}\"")]
    public static partial void PersistedFileIgnored(ILogger logger, string directory, string error);

    [LoggerMessage(6455, LogLevel.Information, "renewed a client's certificate: node={Node} accessorID={Accessor}")]
    public static partial void ClientRenewed(ILogger logger, string node, string accessor);
}
