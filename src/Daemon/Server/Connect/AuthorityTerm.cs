using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// The CA's state for one leadership term: the active provider and root, and the operation that is changing them. Only one operation runs
/// at a time. An operation still in flight when leadership is lost cannot affect the state of a later term. Thread safe.
/// </summary>
internal sealed class AuthorityTerm
{
    private readonly Lock _gate = new();
    private AuthorityPhase _phase;
    private volatile ActiveAuthority? _active;

    /// <summary>The active provider and root, or null until the CA can sign.</summary>
    public ActiveAuthority? Active
    {
        get => _active;
        set => _active = value;
    }

    /// <summary>The last seen roots of the primary datacenter. Only used in secondary datacenters.</summary>
    public IndexedCARoots PrimaryRoots { get; set; } = IndexedCARoots.None;

    /// <summary>Runs an operation exclusively. If it fails, the previous phase is restored.</summary>
    public async ValueTask<string?> RunAsync(AuthorityPhase phase, Func<ValueTask<string?>> operation)
    {
        if (TryEnter(phase, out AuthorityPhase before) is { } busy) return busy;
        AuthorityPhase after = before;
        try
        {
            string? error = await operation();
            if (error is null) after = AuthorityPhase.Initialized;
            return error;
        }
        finally
        {
            lock (_gate) _phase = after;
        }
    }

    private string? TryEnter(AuthorityPhase next, out AuthorityPhase before)
    {
        lock (_gate)
        {
            before = _phase;
            bool isAllowed = before switch
            {
                AuthorityPhase.Uninitialized => next is AuthorityPhase.Initializing or AuthorityPhase.Reconfiguring,
                AuthorityPhase.Initialized => next != AuthorityPhase.Initializing,
                _ => false,
            };
            if (!isAllowed) return $"CA is already in state \"{before.ToString().ToUpperInvariant()}\"";
            _phase = next;
            return null;
        }
    }
}

/// <summary>The state of the CA.</summary>
internal enum AuthorityPhase
{
    Uninitialized,
    Initializing,
    Initialized,
    Renewing,
    Reconfiguring,
}

/// <summary>The provider and root that currently sign certificates.</summary>
/// <param name="Root">The published root, with the intermediates that are appended to each leaf certificate.</param>
internal sealed record ActiveAuthority(BuiltInProvider Provider, CARoot Root);
