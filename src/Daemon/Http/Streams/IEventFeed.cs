namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>Reads and encodes the events of one <see cref="StreamTopic"/>. Thread safe.</summary>
internal interface IEventFeed
{
    /// <summary>Returns the events after a stream's position without blocking, or a resync if they are unknown.</summary>
    ValueTask<RpcResult<EventBatch>> CatchUpAsync(StreamPosition position, CancellationToken cancellation) =>
        FollowAsync(position, wait: TimeSpan.FromTicks(1), cancellation);

    /// <summary>Waits for the events after a position. A wait time of zero selects the default.</summary>
    ValueTask<RpcResult<EventBatch>> FollowAsync(StreamPosition position, TimeSpan wait, CancellationToken cancellation);
}

/// <summary>Consecutive events, in commit order. Immutable and shared between streams.</summary>
/// <param name="End">The position to continue from. Its index is never 0, and is at least the index of the last event.</param>
/// <param name="IsResync">Whether the batch is one event with the full state, whose index may be lower than earlier ones.</param>
internal sealed record EventBatch(StreamPosition End, EncodedEvent[] Events, bool IsResync = false)
{
    public long Bytes { get; } = Events.Sum(static each => (long)each.Bytes.Length);
}

/// <summary>One event in the <c>text/event-stream</c> format.</summary>
internal readonly record struct EncodedEvent(ulong Index, byte[] Bytes);
