using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views.Core;

/// <summary>Materializes the state of a service from subscription events. Pure; not thread safe.</summary>
/// <remarks>
/// For each subscription, call <see cref="Begin"/>, subscribe at the returned index, and call <see cref="Apply"/> for each event. After an
/// invalid event, or when the server requests it, call <see cref="Reset"/> and resubscribe.
/// </remarks>
internal sealed class ServiceEvents
{
    /// <summary>The instances received so far, while the snapshot is incomplete.</summary>
    private SortedDictionary<InstanceKey, CheckServiceNode?>? _snapshot = [];

    /// <summary>True until the first event shows whether the subscription resumes from the local index.</summary>
    private bool _isResuming;

    /// <summary>Null until the first complete snapshot has been received.</summary>
    public ServiceState? State { get; private set; }

    /// <summary>Starts a new subscription.</summary>
    /// <returns>The index to resume from, or 0 for none.</returns>
    public ulong Begin()
    {
        _isResuming = State is { Index: > 0 };
        _snapshot = _isResuming ? null : [];
        return _isResuming ? State!.Index : 0;
    }

    /// <summary>Discards the state, because access to it was revoked or it is unreliable.</summary>
    public void Reset()
    {
        State = null;
        Begin();
    }

    /// <summary>Replaces the whole state with one obtained outside the subscription.</summary>
    public void Replace(ulong index, IReadOnlyList<CheckServiceNode> instances)
    {
        _snapshot = null;
        State = ServiceState.Create(index, instances);
    }

    /// <summary>Applies the next event. A change produces a new state object.</summary>
    /// <returns>False if the event is invalid in the current state.</returns>
    public bool Apply(SubscriptionEvent next)
    {
        bool isFirst = _isResuming;
        _isResuming = false;
        switch (next.Kind)
        {
            // Keep the old state until the new snapshot is complete.
            case EventKind.NewSnapshotToFollow when isFirst:
                _snapshot = [];
                return true;
            case EventKind.EndOfSnapshot when _snapshot is { } all:
                _snapshot = null;
                State = new ServiceState(next.Index, []).With(next.Index, all);
                return true;
            case EventKind.Register or EventKind.Deregister:
                return ApplyAll(next.Index, [next]);
            case EventKind.Batch:
                return ApplyAll(next.Index, next.Events);
            default:
                return next.Kind == EventKind.Unknown;
        }
    }

    private bool ApplyAll(ulong index, IReadOnlyList<SubscriptionEvent> events)
    {
        SortedDictionary<InstanceKey, CheckServiceNode?> changes = _snapshot ?? [];
        foreach (SubscriptionEvent change in events)
        {
            if (change.Kind == EventKind.Unknown) continue;
            if (change.Kind is not (EventKind.Register or EventKind.Deregister) || change.Instance is not { } instance) return false;
            changes[InstanceKey.Create(instance)] = change.Kind == EventKind.Register ? instance : null;
        }

        if (_snapshot is null) State = State!.With(Math.Max(index, State.Index), changes);
        return true;
    }
}
