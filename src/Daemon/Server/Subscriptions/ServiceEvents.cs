using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>The key shared by a service's subscribers: the topic, and the lower-cased names of the service and its peer.</summary>
internal readonly record struct EventTopic(SubscriptionTopic Kind, string Service, string Peer);

/// <summary>
/// The event source shared by all subscribers of one service. It watches the state store like a single blocking query. On each change it
/// encodes the differences once, and sends the same bytes to every subscriber. Thread safe.
/// </summary>
internal sealed class ServiceEvents(EventPublisher publisher, StateStore store, EventTopic topic, ILogger logger)
    : SharedQuery<EventTopic>(topic)
{
    /// <summary>How far a subscriber can lag behind during a burst of changes.</summary>
    internal const int EventsMax = 256, BytesMax = 1024 * 1024;

    /// <summary>A watch needs a timeout. When it expires, the state is simply checked again.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromHours(1);

    private readonly WatchSet _watches = new();
    private readonly ChangeBuffer<byte[]> _recent = new(EventsMax, BytesMax);
    private readonly HashSet<EventSubscription> _subscribers = [];
    private readonly List<EventSubscription> _asleep = [];

    /// <summary>
    /// The encoded snapshot, shared by concurrent subscribers. Weakly referenced, so the GC reclaims it when no subscriber is sending it.
    /// </summary>
    private readonly WeakReference<byte[]?> _snapshot = new(null);
    private IReadOnlyList<CheckServiceNode> _instances = [];
    private object? _lineage;
    private ulong _version;
    private ulong _index;
    private ulong _lastEvent;

    /// <summary>The reference count, guarded by the publisher's lock.</summary>
    public int Holders { get; set; }

    public int Subscribers
    {
        get
        {
            lock (Gate) return _subscribers.Count;
        }
    }

    /// <summary>Creates a subscription. It starts with a snapshot, unless the subscriber already has the latest event.</summary>
    /// <param name="index">The index of the last event that the subscriber received, or 0.</param>
    public EventSubscription Subscribe(ulong index)
    {
        var subscription = new EventSubscription(this);
        lock (Gate)
        {
            if (_lineage is null)
            {
                ClusterState state = store.Current;
                if (state.IsReleased) return new EventSubscription(this) { IsEnded = true };
                QueryResult<IReadOnlyList<CheckServiceNode>> found = Find(state);
                // A peer without imports has index 0, but a subscriber waits for a snapshot with a higher index.
                (_lineage, _version, _instances, _index) = (state.Lineage, state.Version, found.Value, Math.Max(found.Index, 1));
                _ = FollowAsync();
            }

            _subscribers.Add(subscription);
            subscription.IsEnded = IsEnded;
            subscription.Next = _recent.End;
            if (index == 0 || index != _lastEvent) subscription.Snapshot = Snapshot();
            subscription.MustReset = index > 0 && subscription.Snapshot is not null;
        }

        return subscription;
    }

    /// <inheritdoc cref="EventSubscription.Take"/>
    public byte[]? Take(EventSubscription subscription)
    {
        lock (Gate)
        {
            if (subscription.IsEnded) return null;
            if (subscription.MustReset)
            {
                subscription.MustReset = false;
                return GrpcFrame.Encode(new ProtobufWriter(), SubscriptionEvent.NewSnapshotToFollow(), EventCodec.Write);
            }

            if (subscription.Snapshot is { } snapshot)
            {
                subscription.Snapshot = null;
                return snapshot;
            }

            if (subscription.Next == _recent.End) return null;
            byte[]? message = subscription.Next < _recent.Floor ? null : _recent.FindAfter(subscription.Next++);
            // The subscriber has fallen behind the buffer. It must resubscribe, and then gets a snapshot instead of the missed events.
            if (message is null) subscription.IsEnded = true;
            return message;
        }
    }

    /// <inheritdoc cref="EventSubscription.WaitAsync"/>
    public ValueTask<bool> WaitAsync(EventSubscription subscription)
    {
        lock (Gate)
        {
            if (subscription.IsEnded) return new ValueTask<bool>(false);
            if (subscription.Snapshot is not null || subscription.Next != _recent.End) return new ValueTask<bool>(true);
            subscription.ParkedIndex = _asleep.Count;
            _asleep.Add(subscription);
            if (_asleep.Count == _subscribers.Count) _recent.RemoveThrough(_recent.End);
            return subscription.Sleep();
        }
    }

    /// <inheritdoc cref="EventSubscription.End"/>
    public void End(EventSubscription subscription)
    {
        lock (Gate)
        {
            subscription.IsEnded = true;
            if (subscription.ParkedIndex < 0) return;
            EventSubscription last = _asleep[^1];
            _asleep[subscription.ParkedIndex] = last;
            last.ParkedIndex = subscription.ParkedIndex;
            _asleep.RemoveAt(_asleep.Count - 1);
            subscription.ParkedIndex = -1;
        }

        subscription.Wake(hasMore: false);
    }

    /// <inheritdoc cref="EventSubscription.Dispose"/>
    public void Leave(EventSubscription subscription)
    {
        lock (Gate) _subscribers.Remove(subscription);
        publisher.Release(this);
    }

    private async Task FollowAsync()
    {
        try
        {
            do
            {
                WakeReason reason = await store.Watches.WaitAsync(_watches, _version, WaitMax, Stopping);
                if (reason == WakeReason.Cancelled) return;
            }
            while (Advance());
        }
        catch (Exception ex)
        {
            // The subscribers may have missed an event. Ending their subscriptions makes them resubscribe and get a snapshot.
            BackgroundTask.LogFailure(logger, ex, $"events of service {Key.Service}");
        }

        End();
        Wake(hasMore: false);
    }

    /// <summary>Publishes what has changed.</summary>
    /// <returns>False if the whole state was replaced, which invalidates everything that the subscribers have received.</returns>
    private bool Advance()
    {
        ClusterState state = store.Current;
        if (state.Lineage != _lineage) return false;
        QueryResult<IReadOnlyList<CheckServiceNode>> found = Find(state);
        // An event must advance the index. If the list's index has not increased, use the catalog's index, which has.
        ulong index = found.Index > _index ? found.Index : Math.Max(Key.Peer.Length == 0 ? state.DumpIndex : state.LastIndex, _index);
        List<SubscriptionEvent> events = InstanceChanges.Between(_instances, found.Value, index);
        byte[]? message = events.Count == 0 ? null : GrpcFrame.Encode(
            new ProtobufWriter(), events.Count == 1 ? events[0] : SubscriptionEvent.Batch(index, events), EventCodec.Write);
        lock (Gate)
        {
            (_version, _instances, _index) = (state.Version, found.Value, message is null ? Math.Max(found.Index, _index) : index);
            _snapshot.SetTarget(null);
            if (message is null) return true;
            _lastEvent = index;
            _recent.Add((message, _recent.End + 1, message.Length));
        }

        Wake(hasMore: true);
        return true;
    }

    private void Wake(bool hasMore)
    {
        EventSubscription[] woken;
        lock (Gate)
        {
            if (!hasMore)
            {
                foreach (EventSubscription subscription in _subscribers) subscription.IsEnded = true;
            }

            woken = [.. _asleep];
            _asleep.Clear();
            foreach (EventSubscription subscription in woken) subscription.ParkedIndex = -1;
        }

        foreach (EventSubscription subscription in woken) subscription.Wake(hasMore);
    }

    private QueryResult<IReadOnlyList<CheckServiceNode>> Find(ClusterState state)
    {
        _watches.Clear();
        ClusterState catalog = state.ImportedFrom(Key.Peer);
        QueryResult<IReadOnlyList<CheckServiceNode>> found = Key.Kind == SubscriptionTopic.ServiceHealthConnect
            ? catalog.CheckConnectServiceNodes(Key.Service, _watches)
            : catalog.CheckServiceNodes(Key.Service, _watches);
        return publisher.HidesCredentials ? found with { Value = CheckCredentials.Hide(found.Value) } : found;
    }

    /// <summary>Returns a registration for every instance, followed by the end-of-snapshot marker, as concatenated messages.</summary>
    private byte[] Snapshot()
    {
        if (_snapshot.TryGetTarget(out byte[]? known)) return known;
        var writer = new ProtobufWriter();
        var messages = new List<byte[]>(_instances.Count + 1);
        foreach (CheckServiceNode instance in _instances)
            messages.Add(GrpcFrame.Encode(writer, SubscriptionEvent.Register(_index, instance), EventCodec.Write));
        messages.Add(GrpcFrame.Encode(writer, SubscriptionEvent.EndOfSnapshot(_index), EventCodec.Write));
        byte[] snapshot = [.. messages.SelectMany(static message => message)];
        _snapshot.SetTarget(snapshot);
        return snapshot;
    }
}
