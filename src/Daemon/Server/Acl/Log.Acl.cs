using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Log messages about ACL objects. Event IDs 5940 to 5959.</summary>
internal static partial class AclLog
{
    [LoggerMessage(5940, LogLevel.Information, "ACL bootstrap completed")]
    public static partial void Bootstrapped(ILogger logger);

    [LoggerMessage(5941, LogLevel.Error, "bootstrap: failed to read path: path={Path} error={Error}")]
    public static partial void ResetUnreadable(ILogger logger, string path, string error);

    [LoggerMessage(5942, LogLevel.Warning, "failed to remove bootstrap file: path={Path} error={Error}")]
    public static partial void ResetNotRemoved(ILogger logger, string path, string error);

    [LoggerMessage(5943, LogLevel.Information, "initializing acls")]
    public static partial void Initializing(ILogger logger);

    [LoggerMessage(5944, LogLevel.Information, "Created ACL 'global-management' policy")]
    public static partial void PolicyCreated(ILogger logger);

    [LoggerMessage(5945, LogLevel.Warning, "Configuring a non-UUID master token is deprecated")]
    public static partial void MasterIsNoUuid(ILogger logger);

    [LoggerMessage(5946, LogLevel.Information, "Bootstrapped ACL master token from configuration")]
    public static partial void MasterBootstrapped(ILogger logger);

    [LoggerMessage(5947, LogLevel.Information, "Created ACL master token from configuration")]
    public static partial void MasterCreated(ILogger logger);

    [LoggerMessage(5948, LogLevel.Information, "Created ACL anonymous token from configuration")]
    public static partial void AnonymousCreated(ILogger logger);

    [LoggerMessage(5949, LogLevel.Error, "failed to apply acl token upgrade batch: error={Error}")]
    public static partial void UpgradeFailed(ILogger logger, string error);

    [LoggerMessage(5950, LogLevel.Information, "deleting expired ACL tokens: amount={Amount} locality={Locality}")]
    public static partial void DeletingExpired(ILogger logger, int amount, string locality);

    [LoggerMessage(5951, LogLevel.Error, "error reaping expired ACL tokens: locality={Locality} error={Error}")]
    public static partial void ReapFailed(ILogger logger, string locality, string error);

    [LoggerMessage(5952, LogLevel.Warning, "ACL policy has rules that have no effect: policy={Policy} warning={Warning}")]
    public static partial void PolicyRulesIgnored(ILogger logger, string policy, string warning);

    [LoggerMessage(5953, LogLevel.Warning, "legacy ACL token has rules that have no effect: name={Name} warning={Warning}")]
    public static partial void TokenRulesIgnored(ILogger logger, string name, string warning);

    [LoggerMessage(5954, LogLevel.Information, "Created initial ACL tokens from configuration: amount={Amount}")]
    public static partial void InitialTokensCreated(ILogger logger, int amount);

    [LoggerMessage(5958, LogLevel.Warning,
        "skipped a built-in ACL policy, because another policy has its name; rename that policy: name={Name} policy={Id}")]
    public static partial void BuiltInNameTaken(ILogger logger, string name, string id);

    [LoggerMessage(5959, LogLevel.Warning,
        "not creating the initial management token again, because it was deleted; "
        + "remove acl.tokens.initial_management, or set a new secret")]
    public static partial void MasterDeleted(ILogger logger);
}
