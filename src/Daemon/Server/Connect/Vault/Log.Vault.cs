using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>Log messages of the Vault CA provider. Event IDs 5980 to 5989.</summary>
internal static partial class VaultLog
{
    [LoggerMessage(5980, LogLevel.Information, "logged in to Vault: mount={Mount}")]
    public static partial void LoggedIn(ILogger logger, string mount);

    [LoggerMessage(5981, LogLevel.Error, "failed to renew the Vault token, will retry: error=\"{Error}\"")]
    public static partial void NotRenewed(ILogger logger, string error);

    [LoggerMessage(5982, LogLevel.Debug, "skipping an optional request to Vault: path={Path} error=\"{Error}\"")]
    public static partial void Skipped(ILogger logger, string path, string error);
}
