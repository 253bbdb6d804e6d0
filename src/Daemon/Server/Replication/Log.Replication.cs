using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Log messages about replication from other datacenters. Event IDs 5580 to 5589.</summary>
internal static partial class ReplicationLog
{
    [LoggerMessage(5580, LogLevel.Warning, "replication error (will retry if still leader): type={Kind} error=\"{Error}\"")]
    public static partial void Failed(ILogger logger, string kind, string error);

    [LoggerMessage(5581, LogLevel.Warning,
        "replication remote index moved backwards, forcing a full sync: type={Kind} from={From} to={To}")]
    public static partial void MovedBackwards(ILogger logger, string kind, ulong from, ulong to);

    [LoggerMessage(5582, LogLevel.Debug, "ACL replication: type={Kind} deletions={Deletions} updates={Updates} index={Index}")]
    public static partial void Replicated(ILogger logger, string kind, int deletions, int updates, ulong index);

    [LoggerMessage(5584, LogLevel.Debug, "replicated from the primary datacenter: type={Kind} changes={Changes} index={Index}")]
    public static partial void ReplicatedAll(ILogger logger, string kind, int changes, ulong index);

    [LoggerMessage(5585, LogLevel.Warning, "the primary datacenter uses settings that this version does not support: {Warning}")]
    public static partial void EntryRestricted(ILogger logger, string warning);

    [LoggerMessage(5586, LogLevel.Warning,
        "KV replication retains keys that the source lacks: prefix={Prefix} keys={Keys} reason=\"{Reason}\"")]
    public static partial void KeysRetained(ILogger logger, string prefix, int keys, string reason);

    [LoggerMessage(5587, LogLevel.Warning,
        "KV replication reverts local writes to replicated keys; write to the source instead: prefix={Prefix} source={Source} key={Key}")]
    public static partial void LocalWrite(ILogger logger, string prefix, string source, string key);

    [LoggerMessage(5589, LogLevel.Information, "KV replication resumed, because its cycle is gone: prefix={Prefix}")]
    public static partial void CycleResolved(ILogger logger, string prefix);

    [LoggerMessage(5583, LogLevel.Information, "started ACL replication: source={Datacenter} type={Kind}")]
    public static partial void Started(ILogger logger, string datacenter, string kind);
}
