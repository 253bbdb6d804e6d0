namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>
/// Settings added in Consul 1.11 and later, which current configuration files contain. Keys of unimplemented features are accepted and
/// reported once.
/// </summary>
internal static partial class KeyTable
{
    private static readonly ConfigKey[] LaterKeys =
    [
        new("acl.tokens.config_file_service_registration", KeyType.String, Reloadable: true,
            Description: "The token for registering services and checks from configuration files that do not specify a token."),
        new("acl.tokens.dns", KeyType.String, Reloadable: true, Description: "The token for DNS queries."),
        new("audit.rpc_enabled", KeyType.Bool, KeyEffect.Enterprise),
        new("audit.sink.<name>.mode", KeyType.String, Description: "The permissions of new files, in octal; `0600` if unset."),
        new("auto_reload_config", KeyType.Bool, Default: false, Description: "Reloads the configuration when its files change."),
        new("cloud", KeyType.FreeMap, KeyEffect.NotYet),
        new("connect.enable_serverless_plugin", KeyType.Bool, KeyEffect.NotYet),
        new("default_intention_policy", KeyType.String,
            Description: "`allow` or `deny`: decides connections that match no intention, instead of `acl.default_policy`."),
        new("experiments", KeyType.StringList, KeyEffect.NotYet),
        new("limits.request_limits", KeyType.Block, Reloadable: true, Description: "Limits the requests that a server accepts."),
        new("limits.request_limits.mode", KeyType.String, Default: "disabled", Reloadable: true,
            Description: "`disabled`; `permissive`, which only counts requests over a limit; or `enforcing`, which rejects them."),
        new("limits.request_limits.read_rate", KeyType.Float, Default: -1.0, Reloadable: true,
            Description: "Reads per second for this server. -1 means no limit."),
        new("limits.request_limits.write_rate", KeyType.Float, Default: -1.0, Reloadable: true,
            Description: "Writes per second for this server. -1 means no limit."),
        new("limits.rpc_client_timeout", KeyType.Duration, Reloadable: true, ComputedDefault: "`60s` with `api_version = \"1.21\"`",
            Description: "How long a client agent waits for the reply to an RPC that is not a blocking query. Zero waits indefinitely."),
        new("locality", KeyType.Block, Description: "Where this node runs. Needs state level 1."),
        new("locality.region", KeyType.String, Description: "The region in which this node runs, as shown in the catalog."),
        new("locality.zone", KeyType.String, Description: "The zone in which this node runs. Needs `locality.region`."),
        new("partition", KeyType.String, KeyEffect.Ignored, Description: "A value other than `default` causes a warning."),
        new("peering", KeyType.Block, KeyEffect.NotYet),
        new("peering.enabled", KeyType.Bool, KeyEffect.NotYet),
        new("performance.enable_xds_load_balancing", KeyType.Bool, KeyEffect.NotYet),
        new("performance.grpc_keepalive_interval", KeyType.Duration, KeyEffect.NotYet),
        new("performance.grpc_keepalive_timeout", KeyType.Duration, KeyEffect.NotYet),
        new("raft_boltdb", KeyType.FreeMap, KeyEffect.NotYet),
        new("raft_logstore", KeyType.Block, KeyEffect.NotYet),
        new("raft_logstore.backend", KeyType.String, KeyEffect.NotYet),
        new("raft_logstore.boltdb", KeyType.Block, KeyEffect.NotYet),
        new("raft_logstore.boltdb.no_freelist_sync", KeyType.Bool, KeyEffect.NotYet),
        new("raft_logstore.disable_log_cache", KeyType.Bool, KeyEffect.NotYet),
        new("raft_logstore.verification", KeyType.Block, KeyEffect.NotYet),
        new("raft_logstore.verification.enabled", KeyType.Bool, KeyEffect.NotYet),
        new("raft_logstore.verification.interval", KeyType.Duration, KeyEffect.NotYet),
        new("raft_logstore.wal", KeyType.Block, KeyEffect.NotYet),
        new("raft_logstore.wal.segment_size_mb", KeyType.Int, KeyEffect.NotYet, Default: 64),
        new("raft_prevote_disabled", KeyType.Bool, KeyEffect.Ignored),
        new("reporting", KeyType.Block, KeyEffect.Enterprise),
        new("reporting.license", KeyType.Block, KeyEffect.Enterprise),
        new("reporting.license.enabled", KeyType.Bool, KeyEffect.Enterprise),
        new("server_rejoin_age_max", KeyType.Duration, ComputedDefault: "`168h` with `api_version = \"1.21\"`",
            Description: "A server that has been stopped for longer does not start on its existing data. Must be at least `6h`."),
        new("telemetry.disable_per_tenancy_usage_metrics", KeyType.Bool, KeyEffect.Ignored),
        new("telemetry.enable_host_metrics", KeyType.Bool, Default: false,
            Description: "Reports the host's CPU, memory and disk usage as `consul.host.*`."),
        new("telemetry.retry_failed_connection", KeyType.Bool, KeyEffect.NotYet),
        new("xds", KeyType.Block, KeyEffect.NotYet),
        new("xds.update_max_per_second", KeyType.Float, KeyEffect.NotYet),
    ];
}
