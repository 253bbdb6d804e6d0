using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// The CA's state for one leadership term: the active provider and root, and the operation that is changing them. Only one operation runs
/// at a time. An operation still in flight when leadership is lost cannot affect the state of a later term. Thread safe.
/// </summary>
internal sealed class CaTerm
{
    private readonly Lock _gate = new();
    private CaPhase _phase;
    private volatile ActiveCa? _active;

    /// <summary>The active provider and root, or null until the CA can sign.</summary>
    public ActiveCa? Active
    {
        get => _active;
        set => _active = value;
    }

    /// <summary>The last seen roots of the primary datacenter. Only used in secondary datacenters.</summary>
    public IndexedCARoots PrimaryRoots { get; set; } = IndexedCARoots.None;

    /// <summary>Runs an operation exclusively. If it fails, the previous phase is restored.</summary>
    public async ValueTask<string?> RunAsync(CaPhase phase, Func<ValueTask<string?>> operation)
    {
        if (TryEnter(phase, out CaPhase before) is { } busy) return busy;
        CaPhase after = before;
        try
        {
            string? error = await operation();
            if (error is null) after = CaPhase.Initialized;
            return error;
        }
        finally
        {
            lock (_gate) _phase = after;
        }
    }

    private string? TryEnter(CaPhase next, out CaPhase before)
    {
        lock (_gate)
        {
            before = _phase;
            bool isAllowed = before switch
            {
                CaPhase.Uninitialized => next is CaPhase.Initializing or CaPhase.Reconfiguring,
                CaPhase.Initialized => next != CaPhase.Initializing,
                _ => false,
            };
            if (!isAllowed) return $"CA is already in state \"{before.ToString().ToUpperInvariant()}\"";
            _phase = next;
            return null;
        }
    }
}

/// <summary>The state of the CA.</summary>
internal enum CaPhase
{
    Uninitialized,
    Initializing,
    Initialized,
    Renewing,
    Reconfiguring,
}

/// <summary>The provider and root that currently sign certificates.</summary>
/// <param name="Root">The published root, with the intermediates that are appended to each leaf certificate.</param>
internal sealed record ActiveCa(BuiltInProvider Provider, CARoot Root);
