namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Resource limits per client or request.</summary>
internal sealed record LimitConfig
{
    /// <summary>Maximum connections per client address across all HTTP listeners; 0 for no limit.</summary>
    public int HttpMaxConnectionsPerClient { get; init; } = 200;

    public TimeSpan HttpsHandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    public TimeSpan RpcHandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    public int RpcMaxConnectionsPerClient { get; init; } = 100;

    /// <summary>Client RPCs per second; zero or negative means unlimited.</summary>
    public double RpcRate { get; init; } = -1;

    public int RpcMaxBurst { get; init; } = 1000;

    /// <summary>Maximum size of a KV value in bytes.</summary>
    public long KvMaxValueSize { get; init; } = 512 * 1024;

    /// <summary>Maximum size of a transaction request body in bytes.</summary>
    public long TxnMaxRequestLength { get; init; } = 512 * 1024;

    /// <summary>Maximum fetches per second for each agent cache entry; infinity for no limit.</summary>
    public double CacheEntryFetchRate { get; init; } = double.PositiveInfinity;

    public int CacheEntryFetchMaxBurst { get; init; } = 2;
}
