using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Grpc.Subscriptions;

/// <summary>The type of a subscription event.</summary>
internal enum EventKind
{
    /// <summary>An event type from a newer server, which is ignored.</summary>
    Unknown,

    /// <summary>All instances have been sent. The event's index is the index of the materialized view.</summary>
    EndOfSnapshot,

    /// <summary>The subscriber must discard its view. A new snapshot follows.</summary>
    NewSnapshotToFollow,

    /// <summary>Several events with the same index, which must be applied atomically.</summary>
    Batch,

    /// <summary>An instance was registered or updated.</summary>
    Register,

    /// <summary>An instance was deregistered. Only the name and the peer of its node are set.</summary>
    Deregister,
}

/// <summary>An event that a server sends to a subscriber.</summary>
/// <param name="Index">The Raft index of the change.</param>
internal sealed record SubscriptionEvent(ulong Index, EventKind Kind)
{
    /// <summary>The instance of a register or deregister event.</summary>
    public CheckServiceNode? Instance { get; init; }

    /// <summary>The events in a batch.</summary>
    public IReadOnlyList<SubscriptionEvent> Events { get; init; } = [];

    public static SubscriptionEvent EndOfSnapshot(ulong index) => new(index, EventKind.EndOfSnapshot);

    public static SubscriptionEvent NewSnapshotToFollow() => new(0, EventKind.NewSnapshotToFollow);

    public static SubscriptionEvent Register(ulong index, CheckServiceNode instance) =>
        new(index, EventKind.Register) { Instance = instance };

    public static SubscriptionEvent Deregister(ulong index, string node, NodeService service) => new(index, EventKind.Deregister)
    {
        Instance = new CheckServiceNode(new Node { Name = node, PeerName = service.PeerName }, service, []),
    };

    public static SubscriptionEvent Batch(ulong index, IReadOnlyList<SubscriptionEvent> events) =>
        new(index, EventKind.Batch) { Events = events };
}
