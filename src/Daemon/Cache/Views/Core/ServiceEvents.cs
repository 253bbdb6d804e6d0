using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views.Core;

/// <summary>Makes the state of a service out of what its subscriptions tell. Pure; one caller at a time.</summary>
/// <remarks>
/// Call <see cref="Begin"/> for each subscription and ask for the index that it gives, then <see cref="Apply"/> for each event.
/// An event that makes no sense, and a server that says so, need a <see cref="Reset"/> and a new subscription.
/// </remarks>
internal sealed class ServiceEvents
{
    /// <summary>The instances told so far, while not all of them are.</summary>
    private SortedDictionary<InstanceKey, CheckServiceNode?>? _snapshot = [];

    /// <summary>The first event will tell whether the subscription goes on from our index.</summary>
    private bool _isResuming;

    /// <summary>Null until all instances have been told once.</summary>
    public ServiceState? State { get; private set; }

    /// <summary>A new subscription begins.</summary>
    /// <returns>The index to go on from; 0 for none.</returns>
    public ulong Begin()
    {
        _isResuming = State is { Index: > 0 };
        _snapshot = _isResuming ? null : [];
        return _isResuming ? State!.Index : 0;
    }

    /// <summary>Forgets everything: it may not be shown any more, or cannot be relied on.</summary>
    public void Reset()
    {
        State = null;
        Begin();
    }

    /// <summary>Takes a whole state from elsewhere.</summary>
    public void Replace(ulong index, IReadOnlyList<CheckServiceNode> instances)
    {
        _snapshot = null;
        State = ServiceState.Create(index, instances);
    }

    /// <summary>Takes the next event. The state is another object after a change.</summary>
    /// <returns>False when it makes no sense here.</returns>
    public bool Apply(SubscriptionEvent next)
    {
        bool isFirst = _isResuming;
        _isResuming = false;
        switch (next.Kind)
        {
            // What is known stays until all of the new is there.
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
            changes[InstanceKey.Of(instance)] = change.Kind == EventKind.Register ? instance : null;
        }

        if (_snapshot is null) State = State!.With(Math.Max(index, State.Index), changes);
        return true;
    }
}
