namespace Consul.Fast.Gossip.Core.Options;

/// <summary>
/// Settings for the Serf layer: intents, events and queries. The defaults match the Serf library, and <see cref="Consul"/> overrides some
/// of them.
/// </summary>
public sealed record SerfOptions
{
    /// <summary>The upper bound for <see cref="UserEventBytesMax"/>.</summary>
    public const int UserEventBytesCeiling = 9 * 1024;

    /// <summary>The library defaults, as used by a Serf agent.</summary>
    public static readonly SerfOptions Default = new() { ResolveNameConflicts = true };

    /// <summary>
    /// Consul's settings: failed members are retained for 72 hours, a leave gets three seconds to propagate, and name conflict resolution
    /// is disabled.
    /// </summary>
    public static readonly SerfOptions Consul = new()
    {
        ReconnectTimeout = TimeSpan.FromHours(72),
        LeavePropagateDelay = TimeSpan.FromSeconds(3),
        QueueDepthScales = true,
    };

    /// <summary>The interval at which old members and intents are reaped.</summary>
    public TimeSpan ReapInterval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>How long failed members are retained. A policy may override it per member.</summary>
    public TimeSpan ReconnectTimeout { get; init; } = TimeSpan.FromHours(24);

    /// <summary>How long members that left are retained. A policy may override it per member.</summary>
    public TimeSpan TombstoneTimeout { get; init; } = TimeSpan.FromHours(24);

    /// <summary>How long intents for unknown nodes are buffered.</summary>
    public TimeSpan RecentIntentTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The interval between attempts to reconnect to failed members. Each attempt is made with probability <c>failed / alive</c>, so that
    /// the pool as a whole tries each failed member about once per interval.
    /// </summary>
    public TimeSpan ReconnectInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The maximum wait for a local broadcast to be sent: a leave, a force-leave or a tag update.</summary>
    public TimeSpan BroadcastTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a leaving node keeps acking probes, so that no other node suspects it.</summary>
    public TimeSpan LeavePropagateDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The interval between queue depth checks.</summary>
    public TimeSpan QueueCheckInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The maximum number of broadcasts per queue. The queue depth check drops any excess, most transmitted first.</summary>
    public int QueueDepthMax { get; init; } = 4096;

    /// <summary>Whether the queue depth limit is raised to at least two broadcasts per member.</summary>
    public bool QueueDepthScales { get; init; }

    /// <summary>The number of Lamport times for which events are buffered, to detect duplicates and to send to joining nodes.</summary>
    public int EventBuffer { get; init; } = 512;

    /// <summary>The number of Lamport times for which queries are buffered, to detect duplicates.</summary>
    public int QueryBuffer { get; init; } = 512;

    /// <summary>The size limit of a user event. Applies both to the name plus payload and to the encoded message.</summary>
    public int UserEventBytesMax { get; init; } = 512;

    /// <summary>The size limit of an encoded query.</summary>
    public int QueryBytesMax { get; init; } = 1024;

    /// <summary>The size limit of an encoded query response, including the relay wrapper if there is one.</summary>
    public int QueryResponseBytesMax { get; init; } = 1024;

    /// <summary>Scales the default query timeout: <c>gossip interval x this x ceil(log10(alive + 1))</c>.</summary>
    public int QueryTimeoutMult { get; init; } = 16;

    /// <summary>
    /// Whether to query the pool when another node claims this node's name, and shut down if the pool favors the other node.
    /// </summary>
    public bool ResolveNameConflicts { get; init; }

    /// <summary>Whether acks carry this node's network coordinate, and received acks update it.</summary>
    public bool Coordinates { get; init; } = true;

    /// <exception cref="ArgumentException">A setting is invalid.</exception>
    public void Validate()
    {
        if (UserEventBytesMax is < 1 or > UserEventBytesCeiling)
        {
            throw new ArgumentException($"user event size limit must be between 1 and {UserEventBytesCeiling} bytes");
        }

        if (EventBuffer < 1 || QueryBuffer < 1) throw new ArgumentException("event and query buffers must have a slot");
        if (QueueDepthMax < 1) throw new ArgumentException("queue depth must be positive");
        if (ReapInterval <= TimeSpan.Zero || ReconnectInterval <= TimeSpan.Zero || QueueCheckInterval <= TimeSpan.Zero)
        {
            throw new ArgumentException("intervals must be positive");
        }
    }
}
