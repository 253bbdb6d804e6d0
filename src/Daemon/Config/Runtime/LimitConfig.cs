using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Resource limits per client or request.</summary>
internal sealed record LimitConfig
{
    public const string KvMaxStoreSizeKey = "limits.kv_max_store_size";

    /// <summary>Maximum connections per client address across all HTTP listeners; 0 for no limit.</summary>
    public int HttpMaxConnectionsPerClient { get; init; } = KeyDefaults.Int("limits.http_max_conns_per_client");

    /// <summary>The limit for a loopback address, which all programs of a host share. Never below the limit for other addresses.</summary>
    public int HttpMaxConnectionsPerLoopbackClient { get => Math.Max(field, HttpMaxConnectionsPerClient); init; }

    public TimeSpan HttpsHandshakeTimeout { get; init; } = KeyDefaults.Duration("limits.https_handshake_timeout");

    public TimeSpan RpcHandshakeTimeout { get; init; } = KeyDefaults.Duration("limits.rpc_handshake_timeout");

    public int RpcMaxConnectionsPerClient { get; init; } = KeyDefaults.Int("limits.rpc_max_conns_per_client");

    /// <summary>Maximum connections per client address across the gRPC ports; 0 for no limit, and null for the built-in limit.</summary>
    public int? GrpcMaxConnectionsPerClient { get; init; }

    /// <summary>The timeout of a client agent's non-blocking RPCs; zero for none.</summary>
    public TimeSpan RpcClientTimeout { get; init; }

    /// <summary>Client RPCs per second; zero or negative means unlimited.</summary>
    public double RpcRate { get; init; } = KeyDefaults.Float("limits.rpc_rate");

    public int RpcMaxBurst { get; init; } = KeyDefaults.Int("limits.rpc_max_burst");

    /// <summary>Null if a server does not limit its requests.</summary>
    public RequestLimits? Requests { get; init; }

    public PeeringLimits Peering { get; init; } = new();

    /// <summary>Size of a server's KV change log in bytes.</summary>
    public long KvChangeLogSize { get; init; } = KeyDefaults.Int("limits.kv_change_log_size");

    public bool OverloadProtection { get; init; } = KeyDefaults.Flag("limits.overload_protection");

    /// <summary>The queueing delay beyond which overload protection may reject a client's expensive requests.</summary>
    public TimeSpan OverloadMaxDelay { get; init; } = KeyDefaults.Duration("limits.overload_max_delay");

    /// <summary>Maximum size of the KV store in bytes; 0 to derive it from the memory limit, and negative for no limit.</summary>
    public long KvMaxStoreSize { get; init; }

    /// <summary>Maximum size of a KV value in bytes.</summary>
    public long KvMaxValueSize { get; init; } = KeyDefaults.Int("limits.kv_max_value_size");

    /// <summary>Maximum size of a transaction request body in bytes.</summary>
    public long TxnMaxRequestLength { get; init; } = KeyDefaults.Int("limits.txn_max_req_len");

    /// <summary>Maximum fetches per second for each agent cache entry; infinity for no limit.</summary>
    public double CacheEntryFetchRate { get; init; } = KeyDefaults.Float("cache.entry_fetch_rate");

    public int CacheEntryFetchMaxBurst { get; init; } = KeyDefaults.Int("cache.entry_fetch_max_burst");
}
