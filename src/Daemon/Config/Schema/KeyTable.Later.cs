namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>
/// Settings added in Consul 1.11 and later, which current configuration files contain. Keys of unimplemented features are accepted and
/// reported once.
/// </summary>
internal static partial class KeyTable
{
    private static readonly ConfigKey[] LaterKeys =
    [
        new("acl.tokens.config_file_service_registration", KeyType.String, KeyTier.B, KeyEffect.Effective, Reloadable: true),
        new("acl.tokens.dns", KeyType.String, KeyTier.B, KeyEffect.Effective, Reloadable: true),
        new("audit.rpc_enabled", KeyType.Bool, KeyTier.C, KeyEffect.Enterprise),
        new("audit.sink.<name>.mode", KeyType.String, KeyTier.C, KeyEffect.Enterprise),
        new("auto_reload_config", KeyType.Bool, KeyTier.B, KeyEffect.Effective),
        new("cloud", KeyType.FreeMap, KeyTier.C, KeyEffect.NotYet),
        new("connect.enable_serverless_plugin", KeyType.Bool, KeyTier.C, KeyEffect.NotYet),
        new("default_intention_policy", KeyType.String, KeyTier.C, KeyEffect.Ignored),
        new("experiments", KeyType.StringList, KeyTier.C, KeyEffect.NotYet),
        new("limits.request_limits", KeyType.Block, KeyTier.B, KeyEffect.NotYet, Reloadable: true),
        new("limits.request_limits.mode", KeyType.String, KeyTier.B, KeyEffect.NotYet, Reloadable: true),
        new("limits.request_limits.read_rate", KeyType.Float, KeyTier.B, KeyEffect.NotYet, Reloadable: true),
        new("limits.request_limits.write_rate", KeyType.Float, KeyTier.B, KeyEffect.NotYet, Reloadable: true),
        new("limits.rpc_client_timeout", KeyType.Duration, KeyTier.B, KeyEffect.NotYet, Reloadable: true),
        new("locality", KeyType.Block, KeyTier.C, KeyEffect.NotYet),
        new("locality.region", KeyType.String, KeyTier.C, KeyEffect.NotYet),
        new("locality.zone", KeyType.String, KeyTier.C, KeyEffect.NotYet),
        new("partition", KeyType.String, KeyTier.C, KeyEffect.Enterprise),
        new("peering", KeyType.Block, KeyTier.C, KeyEffect.NotYet),
        new("peering.enabled", KeyType.Bool, KeyTier.C, KeyEffect.NotYet),
        new("performance.enable_xds_load_balancing", KeyType.Bool, KeyTier.C, KeyEffect.NotYet),
        new("performance.grpc_keepalive_interval", KeyType.Duration, KeyTier.C, KeyEffect.NotYet),
        new("performance.grpc_keepalive_timeout", KeyType.Duration, KeyTier.C, KeyEffect.NotYet),
        new("raft_boltdb", KeyType.FreeMap, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore", KeyType.Block, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore.backend", KeyType.String, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore.boltdb", KeyType.Block, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore.boltdb.no_freelist_sync", KeyType.Bool, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore.disable_log_cache", KeyType.Bool, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore.verification", KeyType.Block, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore.verification.enabled", KeyType.Bool, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore.verification.interval", KeyType.Duration, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore.wal", KeyType.Block, KeyTier.B, KeyEffect.NotYet),
        new("raft_logstore.wal.segment_size_mb", KeyType.Int, KeyTier.B, KeyEffect.NotYet),
        new("raft_prevote_disabled", KeyType.Bool, KeyTier.B, KeyEffect.Ignored),
        new("reporting", KeyType.Block, KeyTier.C, KeyEffect.Enterprise),
        new("reporting.license", KeyType.Block, KeyTier.C, KeyEffect.Enterprise),
        new("reporting.license.enabled", KeyType.Bool, KeyTier.C, KeyEffect.Enterprise),
        new("server_rejoin_age_max", KeyType.Duration, KeyTier.B, KeyEffect.NotYet),
        new("telemetry.disable_per_tenancy_usage_metrics", KeyType.Bool, KeyTier.C, KeyEffect.Ignored),
        new("telemetry.enable_host_metrics", KeyType.Bool, KeyTier.B, KeyEffect.NotYet),
        new("telemetry.retry_failed_connection", KeyType.Bool, KeyTier.B, KeyEffect.NotYet),
        new("xds", KeyType.Block, KeyTier.C, KeyEffect.NotYet),
        new("xds.update_max_per_second", KeyType.Float, KeyTier.C, KeyEffect.NotYet),
    ];
}
