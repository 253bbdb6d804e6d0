namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>Keys that the parser accepts but that cannot be changed: the built-in value always applies.</summary>
internal static partial class KeyTable
{
    private static readonly ConfigKey[] FixedKeys =
    [
        new("ae_interval", KeyType.Duration, KeyEffect.Fixed, Default: "1m"),
        new("build_date", KeyType.String, KeyEffect.Fixed),
        new("check_deregister_interval_min", KeyType.Duration, KeyEffect.Fixed, Default: "1m"),
        new("check_reap_interval", KeyType.Duration, KeyEffect.Fixed, Default: "30s"),
        new("consul", KeyType.Block, KeyEffect.Fixed),
        new("consul.coordinate", KeyType.Block, KeyEffect.Fixed),
        new("consul.coordinate.update_batch_size", KeyType.Int, KeyEffect.Fixed),
        new("consul.coordinate.update_max_batches", KeyType.Int, KeyEffect.Fixed),
        new("consul.coordinate.update_period", KeyType.Duration, KeyEffect.Fixed),
        new("consul.raft", KeyType.Block, KeyEffect.Fixed),
        new("consul.raft.election_timeout", KeyType.Duration, KeyEffect.Fixed),
        new("consul.raft.heartbeat_timeout", KeyType.Duration, KeyEffect.Fixed),
        new("consul.raft.leader_lease_timeout", KeyType.Duration, KeyEffect.Fixed),
        new("consul.server", KeyType.Block, KeyEffect.Fixed),
        new("consul.server.health_interval", KeyType.Duration, KeyEffect.Fixed),
        new("revision", KeyType.String, KeyEffect.Fixed),
        new("sync_coordinate_interval_min", KeyType.Duration, KeyEffect.Fixed, Default: "15s"),
        new("sync_coordinate_rate_target", KeyType.Float, KeyEffect.Fixed, Default: 64.0),
        new("version", KeyType.String, KeyEffect.Fixed),
        new("version_metadata", KeyType.String, KeyEffect.Fixed),
        new("version_prerelease", KeyType.String, KeyEffect.Fixed),
    ];
}
