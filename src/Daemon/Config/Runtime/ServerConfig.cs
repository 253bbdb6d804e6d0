using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Server settings.</summary>
internal sealed record ServerConfig
{
    /// <summary>False for a client agent.</summary>
    public bool Enabled { get; init; }

    /// <summary>Whether this server may elect itself leader. False in dev mode, although a dev server does elect itself.</summary>
    public bool Bootstrap { get; init; }

    /// <summary>Number of servers to wait for before bootstrapping; 0 if disabled or converted to <see cref="Bootstrap"/>.</summary>
    public int BootstrapExpect { get; init; }

    /// <summary>Whether this server only replicates the state and serves reads, without voting.</summary>
    public bool ReadReplica { get; init; }

    /// <summary>The snapshot file from which a new cluster is bootstrapped; empty for none.</summary>
    public string Restore { get; init; } = "";

    /// <summary>Whether the new cluster replaces the one that saved <see cref="Restore"/>, and so continues its peerings.</summary>
    public bool RestoreResumesPeerings { get; init; }

    /// <summary>The state level to which this server, as the first leader, raises a new cluster.</summary>
    public int InitialStateLevel { get; init; } = KeyDefaults.Int("initial_state_level");

    /// <summary>The highest state level to which the cluster may be raised; null for no limit.</summary>
    public int? MaxStateLevel { get; init; }

    /// <summary>Smallest session TTL accepted.</summary>
    public TimeSpan SessionTtlMin { get; init; } = KeyDefaults.Duration("session_ttl_min");

    /// <summary>How long a request waits for a leader.</summary>
    public TimeSpan RpcHoldTimeout { get; init; } = KeyDefaults.Duration("performance.rpc_hold_timeout");

    /// <summary>How long a leaving server keeps serving RPCs.</summary>
    public TimeSpan LeaveDrainTime { get; init; } = KeyDefaults.Duration("performance.leave_drain_time");

    /// <summary>Whether the server takes no more than its share of the xDS streams of catalog proxies.</summary>
    public bool BalancesXdsStreams { get; init; } = KeyDefaults.Flag("performance.enable_xds_load_balancing");

    /// <summary>The rate limit for updates over all xDS streams of catalog proxies; zero or less for none.</summary>
    public double XdsUpdatesPerSecond { get; init; }

    /// <summary>The wait time of a blocking query that specifies none.</summary>
    public TimeSpan DefaultQueryTime { get; init; } = KeyDefaults.Duration("default_query_time");

    /// <summary>The maximum wait time of a blocking query.</summary>
    public TimeSpan MaxQueryTime { get; init; } = KeyDefaults.Duration("max_query_time");

    /// <summary>Returns the wait time of a blocking query, without jitter. A requested time of zero selects the default.</summary>
    public TimeSpan LimitQueryTime(TimeSpan requested)
    {
        TimeSpan wait = requested > TimeSpan.Zero ? requested : DefaultQueryTime;
        return wait < MaxQueryTime ? wait : MaxQueryTime;
    }

    /// <summary>The longest downtime after which a server rejoins with its existing data; zero for no limit.</summary>
    public TimeSpan RejoinAgeMax { get; init; }

    /// <summary>Whether the operator has set <see cref="RejoinAgeMax"/>, so that it applies even if the whole cluster was down.</summary>
    public bool RejoinAgeMaxIsConfigured { get; init; }

    /// <summary>Whether the server serves event streams.</summary>
    public bool EnableStreaming { get; init; }

    public bool UseStreamingBackend { get; init; } = KeyDefaults.Flag("use_streaming_backend");
}
