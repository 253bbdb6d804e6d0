using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>Log messages of the Connect CA. Event IDs 5960 to 5979.</summary>
internal static partial class ConnectLog
{
    [LoggerMessage(5960, LogLevel.Error, "Failed to initialize Connect CA: error=\"{Error}\"")]
    public static partial void NotInitialized(ILogger logger, string error);

    [LoggerMessage(5961, LogLevel.Information, "initialized datacenter CA with provider: provider={Provider} root={Root}")]
    public static partial void Initialized(ILogger logger, string provider, string root);

    [LoggerMessage(5962, LogLevel.Information, "CA provider config updated")]
    public static partial void ConfigurationChanged(ILogger logger);

    [LoggerMessage(5963, LogLevel.Information, "CA rotated to new root under provider: provider={Provider} root={Root}")]
    public static partial void Rotated(ILogger logger, string provider, string root);

    [LoggerMessage(5964, LogLevel.Warning, "ForceWithoutCrossSigning set, CA reconfiguration skipping cross-signing")]
    public static partial void NotCrossSigned(ILogger logger);

    [LoggerMessage(5965, LogLevel.Warning, "failed to clean up old provider: provider={Provider} error=\"{Error}\"")]
    public static partial void NotCleanedUp(ILogger logger, string provider, string error);

    [LoggerMessage(5966, LogLevel.Information, "pruning old unused root CA: id={Id}")]
    public static partial void RootPruned(ILogger logger, string id);

    [LoggerMessage(5967, LogLevel.Error, "failed to prune old roots: error=\"{Error}\"")]
    public static partial void NotPruned(ILogger logger, string error);

    [LoggerMessage(5968, LogLevel.Warning, "Primary datacenter refused to sign our intermediate CA certificate: error=\"{Error}\"")]
    public static partial void IntermediateRejected(ILogger logger, string error);

    [LoggerMessage(5969, LogLevel.Information, "received new intermediate certificate from primary datacenter")]
    public static partial void IntermediateReceived(ILogger logger);

    [LoggerMessage(5970, LogLevel.Error, "CA root replication failed, will retry: error=\"{Error}\"")]
    public static partial void RootsNotReplicated(ILogger logger, string error);

    [LoggerMessage(5971, LogLevel.Error, "CA maintenance failed, will retry: error=\"{Error}\"")]
    public static partial void CheckFailed(ILogger logger, string error);

    [LoggerMessage(5972, LogLevel.Information, "renewed the intermediate certificate")]
    public static partial void IntermediateRenewed(ILogger logger);

    [LoggerMessage(5973, LogLevel.Warning, "failed to sign a certificate, checking the CA provider: error=\"{Error}\"")]
    public static partial void NotSigned(ILogger logger, string error);

    [LoggerMessage(5974, LogLevel.Warning, "replaced an intermediate certificate that could not sign: error=\"{Error}\"")]
    public static partial void IntermediateReplaced(ILogger logger, string error);

    [LoggerMessage(5975, LogLevel.Warning, "{Problem}; change them with \"consul-fast connect ca set-config\"")]
    public static partial void SettingsIgnored(ILogger logger, string problem);
}
