using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Rpc;

/// <summary>Settings of an <see cref="RpcPool"/>; the defaults are those of a client agent.</summary>
public sealed record RpcPoolSettings
{
    /// <summary>The local datacenter. RPCs without a client certificate may not leave it.</summary>
    public required string Datacenter { get; init; }

    /// <summary>
    /// Maximum idle streams per connection: 32 on client agents, 64 on servers. Excess streams are closed after their RPC.
    /// </summary>
    public int IdleStreamsMax { get; init; } = 32;

    /// <summary>
    /// Maximum concurrent RPCs per connection before another connection is opened. Well below <see cref="YamuxSettings.MaxStreams"/>, which
    /// also counts idle and closing streams.
    /// </summary>
    public int CallsMax { get; init; } = 8192;

    /// <summary>How long an idle connection is kept: 127 s on client agents, 120 s on servers. Zero keeps it indefinitely.</summary>
    public TimeSpan IdleTime { get; init; } = TimeSpan.FromSeconds(127);

    /// <summary>
    /// Responses up to this size are decoded, and their callers resumed, on the connection's read loop. Larger responses (all, if zero) use
    /// the thread pool. Callers resumed on the read loop must not block, or they stall every RPC on the connection.
    /// </summary>
    public int InlineResponseBytesMax { get; init; } = 16 * 1024;

    /// <summary>Bounds the replies that are being gathered or decoded, and the size of each.</summary>
    public ReplyBudget Replies { get; init; } = new();

    /// <summary>Settings for multiplexed connections.</summary>
    public YamuxSettings Yamux { get; init; } = new();
}
