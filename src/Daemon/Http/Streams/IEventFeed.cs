using Consul.Fast.Daemon.Cache;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>Reads and encodes the events of one <see cref="StreamTopic"/>. Thread safe.</summary>
internal interface IEventFeed
{
    /// <summary>The wait time of a request that must not block.</summary>
    static readonly TimeSpan NoWait = TimeSpan.FromTicks(1);

    /// <summary>Returns the events after a stream's position without blocking, or a resync if they are unknown.</summary>
    ValueTask<RpcResult<EventBatch>> CatchUpAsync(StreamPosition position, CancellationToken cancellation) =>
        FollowAsync(position, NoWait, cancellation);

    /// <summary>Waits for the events after a position. A wait time of zero selects the default.</summary>
    ValueTask<RpcResult<EventBatch>> FollowAsync(StreamPosition position, TimeSpan wait, CancellationToken cancellation);

    /// <summary>Checks the server that <see cref="FollowAsync"/> waits on. Returns null if it is current.</summary>
    ValueTask<Staleness?> CheckAsync();
}

/// <summary>Describes a feed that may be missing commits, because its server has lost contact with the leader.</summary>
/// <param name="ExceedsLimit">Whether the client's <c>max_stale</c> is exceeded.</param>
internal readonly record struct Staleness(LeaderContact Contact, bool ExceedsLimit);

/// <summary>Consecutive events, in commit order. Immutable and shared between streams.</summary>
/// <param name="End">The position to continue from. Its index is never 0, and is at least the index of the last event.</param>
/// <param name="IsResync">Whether the batch is one event with the full state, whose index may be lower than earlier ones.</param>
internal sealed record EventBatch(StreamPosition End, EncodedEvent[] Events, bool IsResync = false)
{
    public long Bytes { get; } = Events.Sum(static each => (long)each.Bytes.Length);
}

/// <summary>One event in the <c>text/event-stream</c> format.</summary>
internal readonly record struct EncodedEvent(ulong Index, byte[] Bytes);
