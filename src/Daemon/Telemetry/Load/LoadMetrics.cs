namespace Consul.Fast.Daemon.Telemetry.Load;

/// <summary>The metrics from which <see cref="LoadReader"/> derives a server's figures.</summary>
internal static class LoadMetrics
{
    public const string Commit = "raft.commitTime";
    public const string Sync = "raft.log.sync";
    public const string Heartbeat = "raft.replication.heartbeat";
    public const string Append = "raft.replication.appendEntries.rpc";
    public const string CpuUsed = "server.cpu.used";
    public const string CpuBusiestThread = "server.cpu.busiest_thread";
    public const string CpuLimit = "server.cpu.limit";
    public const string CpuWaiting = "server.cpu.waiting";
    public const string CpuDelay = "server.cpu.delay";
    public const string CpuThrottled = "server.cpu.throttled";
    public const string GcPaused = "server.gc.paused";
    public const string HeapLive = "server.heap.live_bytes";
    public const string HeapLimit = "server.heap.limit_bytes";
    public const string RequestLimitExceeded = "rpc.rate_limit.exceeded";
    public const string RpcRateExceeded = "client.rpc.exceeded";
    public const string OverloadRejected = "overload.rejected";
    public const string HttpConnectionsRejected = "http.connections.rejected";
    public const string RpcConnectionsRejected = "rpc.connections.rejected";
    public const string WatchesRejected = "http.watches.rejected";

    public static IReadOnlyList<string> All { get; } =
    [
        Commit, Sync, Heartbeat, Append, CpuUsed, CpuBusiestThread, CpuLimit, CpuWaiting, CpuDelay, CpuThrottled, GcPaused, HeapLive,
        HeapLimit, RequestLimitExceeded, RpcRateExceeded, OverloadRejected, HttpConnectionsRejected, RpcConnectionsRejected,
        WatchesRejected,
    ];
}
