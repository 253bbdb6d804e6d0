using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Builds the node, server, check, gossip, TLS, Connect and logging sections of the configuration.</summary>
internal sealed class SectionBuilder(ConfigReader reader, ConfigEnvironment environment, bool devMode)
{
    public NodeConfig Node()
    {
        string datacenter = reader.Text("datacenter").ToLowerInvariant();
        string primary = reader.Text(reader.Choose("primary_datacenter", "acl_datacenter")).ToLowerInvariant();
        return new NodeConfig
        {
            DevMode = devMode,
            AutoReload = reader.Flag("auto_reload_config"),
            Name = NodeName(),
            Id = reader.Text("node_id"),
            Meta = reader.StringMap("node_meta"),
            Locality = Locality.NullIfEmpty(new(reader.Text("locality.region"), reader.Text("locality.zone"))),
            Datacenter = datacenter,
            PrimaryDatacenter = primary.Length > 0 ? primary : datacenter,
            DataDir = reader.Text("data_dir"),
            PidFile = reader.Text("pid_file"),
            DisableHostNodeId = reader.Flag("disable_host_node_id"),
            LeaveOnTerminate = reader.Flag("leave_on_terminate"),
            SkipLeaveOnInterrupt = reader.Flag("skip_leave_on_interrupt"),
            StopOnStdinClose = reader.Flag("stop_on_stdin_close"),
            EnableDebug = reader.Flag("enable_debug"),
            DisableRemoteExec = reader.Flag("disable_remote_exec"),
            DisableUpdateCheck = devMode || reader.Flag("disable_update_check"),
            DisableAnonymousSignature = reader.Flag("disable_anonymous_signature"),
            DisableCoordinates = reader.Flag("disable_coordinates"),
            TranslateWanAddresses = reader.Flag("translate_wan_addrs"),
            Protocol = reader.Int("protocol"),
        };
    }

    public ServerConfig Server(ApiVersion version) => new()
    {
        Enabled = reader.Flag("server"),
        Bootstrap = reader.Flag("bootstrap"),
        BootstrapExpect = reader.Int("bootstrap_expect"),
        ReadReplica = reader.Flag("read_replica") && reader.Flag("server"),
        Restore = reader.Text("restore"),
        RestoreResumesPeerings = reader.Flag("restore_resumes_peerings"),
        InitialStateLevel = ReadInitialStateLevel(),
        MaxStateLevel = ReadMaxStateLevel(),
        SessionTtlMin = PositiveDuration("session_ttl_min"),
        RejoinAgeMax = LaterSettings.ReadDuration(reader, "server_rejoin_age_max") ?? version.DefaultRejoinAgeMax,
        RejoinAgeMaxIsConfigured = LaterSettings.ReadDuration(reader, "server_rejoin_age_max") is not null,
        RpcHoldTimeout = reader.Duration("performance.rpc_hold_timeout"),
        LeaveDrainTime = reader.Duration("performance.leave_drain_time"),
        BalancesXdsStreams = reader.Flag("performance.enable_xds_load_balancing"),
        XdsUpdatesPerSecond = reader.Float("xds.update_max_per_second"),
        DefaultQueryTime = reader.Duration("default_query_time"),
        MaxQueryTime = reader.Duration("max_query_time"),
        EnableStreaming = reader.Flag("rpc.enable_streaming"),
        UseStreamingBackend = reader.Flag("use_streaming_backend"),
    };

    private int ReadInitialStateLevel()
    {
        int level = reader.Int("initial_state_level");
        return level is >= 0 and <= StateFeature.SupportedLevel ? level
            : throw new ConfigException($"initial_state_level cannot be {level}. Must be between 0 and {StateFeature.SupportedLevel}");
    }

    private int? ReadMaxStateLevel()
    {
        if (!reader.Has("max_state_level")) return null;
        int level = reader.Int("max_state_level");
        return level >= 0 ? level : throw new ConfigException($"max_state_level cannot be {level}. Must be 0 or greater");
    }

    public RaftConfig Raft()
    {
        int multiplier = reader.Int("performance.raft_multiplier");
        if (multiplier is < 1 or > 10)
        {
            throw new ConfigException($"performance.raft_multiplier cannot be {multiplier}. Must be between 1 and 10");
        }

        int protocol = reader.Int("raft_protocol");
        if (protocol is not (0 or 3))
        {
            throw new ConfigException($"raft_protocol version {protocol} is not supported by this version of Consul");
        }

        return new RaftConfig
        {
            Multiplier = multiplier,
            SnapshotInterval = PositiveDuration("raft_snapshot_interval"),
            SnapshotThreshold = PositiveLong("raft_snapshot_threshold"),
            TrailingLogs = PositiveLong("raft_trailing_logs"),
        };
    }

    public AutopilotConfig Autopilot() => new()
    {
        CleanupDeadServers = reader.Flag("autopilot.cleanup_dead_servers"),
        LastContactThreshold = reader.Duration("autopilot.last_contact_threshold"),
        MaxTrailingLogs = (ulong)Math.Max(0, reader.Int("autopilot.max_trailing_logs")),
        MinQuorum = (uint)Math.Max(0, reader.Int("autopilot.min_quorum")),
        ServerStabilizationTime = reader.Duration("autopilot.server_stabilization_time"),
        RedundancyZoneTag = reader.Text("autopilot.redundancy_zone_tag"),
        DisableUpgradeMigration = reader.Flag("autopilot.disable_upgrade_migration"),
        UpgradeVersionTag = reader.Text("autopilot.upgrade_version_tag"),
    };

    public SnapshotScheduleConfig SnapshotSchedule()
    {
        var schedule = new SnapshotScheduleConfig
        {
            Path = reader.Text("snapshot_schedule.path"),
            Interval = reader.Duration("snapshot_schedule.interval"),
            Retain = reader.Int("snapshot_schedule.retain"),
            RetainTime = reader.Duration("snapshot_schedule.retain_time"),
        };
        if (schedule.Interval == TimeSpan.Zero) return new SnapshotScheduleConfig();
        if (reader.Has("snapshot_schedule") && schedule.Path.Length == 0)
            throw new ConfigException("snapshot_schedule.path cannot be empty: set it to the snapshot directory");
        if (schedule.Interval < TimeSpan.FromSeconds(1)) throw new ConfigException("snapshot_schedule.interval must be at least 1s");
        if (schedule.Retain < 0) throw new ConfigException("snapshot_schedule.retain cannot be negative: 0 keeps all");
        return schedule;
    }

    public CheckConfig Checks() => new()
    {
        EnableRemoteScripts = reader.Flag("enable_script_checks"),
        EnableLocalScripts = reader.Flag(reader.Choose("enable_local_script_checks", "enable_script_checks")),
        UpdateInterval = reader.Duration("check_update_interval"),
        OutputMaxSize = reader.Int("check_output_max_size"),
        DiscardOutput = reader.Flag("discard_check_output"),
        EnableAgentTls = reader.Flag("enable_agent_tls_for_checks"),
    };

    public GossipConfig Gossip() => new()
    {
        Lan = Pool("gossip_lan", "serf_lan_allowed_cidrs"),
        Wan = Pool("gossip_wan", "serf_wan_allowed_cidrs"),
        EncryptKey = reader.Text("encrypt"),
        EncryptVerifyIncoming = reader.Flag("encrypt_verify_incoming"),
        EncryptVerifyOutgoing = reader.Flag("encrypt_verify_outgoing"),
        DisableKeyringFile = reader.Flag("disable_keyring_file"),
        ReconnectTimeoutLan = reader.Explicit.Duration("reconnect_timeout"),
        ReconnectTimeoutWan = reader.Explicit.Duration("reconnect_timeout_wan"),
        AdvertiseReconnectTimeout = reader.Duration("advertise_reconnect_timeout"),
    };

    public JoinConfig Join(ApiVersion version) => version.RetriesStartJoin ? MoveStartToRetry(ReadJoin()) : ReadJoin();

    private static JoinConfig MoveStartToRetry(JoinConfig join) => join with
    {
        StartLan = [],
        StartWan = [],
        RetryLan = [.. join.RetryLan, .. join.StartLan],
        RetryWan = [.. join.RetryWan, .. join.StartWan],
    };

    private JoinConfig ReadJoin() => new()
    {
        StartLan = reader.ExpandAll("start_join"),
        StartWan = reader.ExpandAll("start_join_wan"),
        RetryLan = reader.ExpandAll("retry_join"),
        RetryWan = reader.ExpandAll("retry_join_wan"),
        RetryIntervalLan = reader.Duration("retry_interval"),
        RetryIntervalWan = reader.Duration("retry_interval_wan"),
        RetryMaxLan = reader.Int("retry_max"),
        RetryMaxWan = reader.Int("retry_max_wan"),
        RejoinAfterLeave = reader.Flag("rejoin_after_leave"),
    };

    public TlsConfig Tls()
    {
        bool hostname = reader.Flag("verify_server_hostname");
        var shared = new TlsConfig
        {
            CaFile = reader.Text("ca_file"),
            CaPath = reader.Text("ca_path"),
            CertFile = reader.Text("cert_file"),
            KeyFile = reader.Text("key_file"),
            ServerName = reader.Text("server_name"),
            MinVersion = MinVersion(reader.Text("tls_min_version")),
            CipherSuites = CipherSuiteNames.Read(reader, "tls_cipher_suites"),
            PreferServerCipherSuites = reader.Flag("tls_prefer_server_cipher_suites"),
            VerifyIncoming = reader.Flag("verify_incoming"),
            VerifyIncomingRpc = reader.Flag("verify_incoming_rpc"),
            VerifyIncomingHttps = reader.Flag("verify_incoming_https"),
            VerifyIncomingGrpc = reader.Flag("tls.grpc.verify_incoming"),
            ImpliesVerifyIncomingGrpc = !reader.Has("tls.grpc.verify_incoming")
                && (reader.Flag("verify_incoming") || (reader.Flag("verify_incoming_rpc") && reader.Flag("verify_incoming_https"))),
            GrpcUsesAutoCertificate = reader.Flag("tls.grpc.use_auto_cert"),
            VerifyOutgoing = reader.Flag("verify_outgoing") || hostname,
            VerifyServerHostname = hostname,
        };
        if (shared is { MinVersion: "tls13", CipherSuites.Count: > 0 })
            reader.Warnings.Add("tls_cipher_suites: TLS 1.3 suites are not configurable, and tls_min_version allows no other version");
        return shared with { OwnHttps = Overlay("tls.https", shared), OwnGrpc = Overlay("tls.grpc", shared) };
    }

    public AutoEncryptConfig AutoEncrypt() => new()
    {
        Tls = reader.Flag("auto_encrypt.tls"),
        AllowTls = reader.Flag("auto_encrypt.allow_tls"),
        DnsSan = reader.Strings("auto_encrypt.dns_san"),
        IpSan = reader.ReadableAddresses("auto_encrypt.ip_san", "AutoEncrypt.IPSAN"),
    };

    /// <summary>Builds the Connect section. Auto-encrypt and auto-config need the Connect CA, so they enable Connect implicitly.</summary>
    public ConnectConfig Connect(ApiVersion version) => new()
    {
        Enabled = FlagOr("connect.enabled", version.EnablesConnectByDefault)
            || reader.Flag("auto_encrypt.allow_tls") || reader.Flag("auto_config.enabled"),
        PeeringEnabled = FlagOr("peering.enabled", version.EnablesPeeringByDefault),
        UsesCentralSettings = reader.Flag("enable_central_service_config"),
        AllowsByDefault = IntentionPolicy.Read(reader, version),
        UsesDynamicUpdates = reader.Flag("xds.dynamic_updates"),
        CaProvider = reader.Explicit.Text("connect.ca_provider"),
        CaConfig = reader.Object("connect.ca_config") is { } settings ? ConfigBlock.ToFreeMap(settings) : null,
    };

    public LoggingConfig Logging() => new()
    {
        Level = reader.Text("log_level"),
        Json = reader.Flag("log_json"),
        File = reader.Text("log_file"),
        RotateDuration = reader.Explicit.Duration("log_rotate_duration"),
        RotateBytes = reader.Long("log_rotate_bytes"),
        RotateMaxFiles = reader.Int("log_rotate_max_files"),
        Syslog = reader.Flag("enable_syslog"),
        SyslogFacility = reader.Text("syslog_facility"),
    };

    /// <summary>Maps the newer TLS version names to the equivalent older names.</summary>
    private static string MinVersion(string name) => name switch
    {
        "TLSv1_0" => "tls10",
        "TLSv1_1" => "tls11",
        "TLSv1_2" or "TLS_AUTO" => "tls12",
        "TLSv1_3" => "tls13",
        _ => name,
    };

    /// <summary>Overlays a listener's block on the shared TLS settings. Returns null if there is no such block.</summary>
    private TlsConfig? Overlay(string path, TlsConfig shared)
    {
        if (reader.Object(path) is not { } block || block.Pairs.All(static pair => pair.Value is null)) return null;
        string[] files = [.. ((string[])["ca_file", "ca_path", "cert_file", "key_file"])
            .Where(name => reader.Text($"{path}.{name}").Length > 0)];
        // Setting either ca_file or ca_path overrides both shared values.
        bool localCaCertificates = files.Any(static name => name.StartsWith("ca_", StringComparison.Ordinal));
        return shared with
        {
            CaFile = localCaCertificates ? reader.Text($"{path}.ca_file") : shared.CaFile,
            CaPath = localCaCertificates ? reader.Text($"{path}.ca_path") : shared.CaPath,
            CertFile = reader.Text(reader.Choose($"{path}.cert_file", "cert_file")),
            KeyFile = reader.Text(reader.Choose($"{path}.key_file", "key_file")),
            MinVersion = reader.Has($"{path}.tls_min_version") ? MinVersion(reader.Text($"{path}.tls_min_version")) : shared.MinVersion,
            CipherSuites = reader.Has($"{path}.tls_cipher_suites")
                ? CipherSuiteNames.Read(reader, $"{path}.tls_cipher_suites") : shared.CipherSuites,
            VerifyOutgoing = block["verify_outgoing"] is bool verifies ? verifies : shared.VerifyOutgoing,
            OwnFiles = files,
        };
    }

    /// <summary>Reads a flag whose default the API version can turn on.</summary>
    private bool FlagOr(string path, bool isOnByDefault) => reader.Flag(path) || (isOnByDefault && !reader.Has(path));

    private string NodeName() => reader.Has("node_name") ? reader.Text("node_name").Trim() : environment.HostName().Trim();

    /// <summary>Reads a duration for which zero or a negative value selects the default.</summary>
    private TimeSpan PositiveDuration(string path) => reader.Duration(path) is { Ticks: > 0 } value ? value : KeyDefaults.Duration(path);

    /// <summary>Reads a number for which zero or a negative value selects the default.</summary>
    private long PositiveLong(string path) => reader.Long(path) is > 0 and var value ? value : KeyDefaults.Int(path);

    private GossipPoolConfig Pool(string block, string cidrs)
    {
        IReadOnlyList<IPNetwork> allowed = reader.Cidrs(cidrs, errors => $"{cidrs}: {ErrorList.Format(errors)}");
        return new GossipPoolConfig(block)
        {
            GossipInterval = reader.Duration($"{block}.gossip_interval"),
            GossipNodes = reader.Int($"{block}.gossip_nodes"),
            ProbeInterval = reader.Duration($"{block}.probe_interval"),
            ProbeTimeout = reader.Duration($"{block}.probe_timeout"),
            SuspicionMult = reader.Int($"{block}.suspicion_mult"),
            RetransmitMult = reader.Int($"{block}.retransmit_mult"),
            AllowedCidrs = reader.Has(cidrs) ? allowed : null,
        };
    }
}
