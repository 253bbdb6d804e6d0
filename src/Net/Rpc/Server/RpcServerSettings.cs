using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Rpc;

/// <summary>Limits of an <see cref="RpcServer"/>.</summary>
public sealed record RpcServerSettings
{
    /// <summary>
    /// Maximum concurrent RPCs across all connections; further RPCs are rejected with an error. Blocking queries count while they wait, so
    /// this is far above the CPU's capacity.
    /// </summary>
    public int MaxInFlight { get; init; } = 262_144;

    /// <summary>
    /// Larger request bodies are decoded on the thread pool even for inline methods, so that one request cannot stall the connection's
    /// other streams.
    /// </summary>
    public int InlineRequestBytesMax { get; init; } = 16 * 1024;

    /// <summary>
    /// Maximum request body size in bytes. Consul has no limit; its largest requests (transactions and chunks of large values) are a few
    /// MiB.
    /// </summary>
    public long MaxRequestBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>Bounds the encoded replies that have not been sent yet.</summary>
    public ReplyBudget Replies { get; init; } = new();

    /// <summary>Settings for multiplexed connections.</summary>
    public YamuxSettings Yamux { get; init; } = new();
}
