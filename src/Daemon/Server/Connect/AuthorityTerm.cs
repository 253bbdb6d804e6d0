using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// The certificate authority during one time of leading: what signs, and which operation changes it, one at a time. What is still
/// under way when leadership ends changes nothing that the next leader, or this one later, looks at. Thread safe.
/// </summary>
internal sealed class AuthorityTerm
{
    private readonly Lock _gate = new();
    private AuthorityPhase _phase;
    private volatile ActiveAuthority? _active;

    /// <summary>Null before there is anything that signs.</summary>
    public ActiveAuthority? Active
    {
        get => _active;
        set => _active = value;
    }

    /// <summary>The roots of the primary datacenter as last seen; only in others.</summary>
    public IndexedCARoots PrimaryRoots { get; set; } = IndexedCARoots.None;

    /// <summary>Runs an operation alone. When it fails everything is as if it had not begun.</summary>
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

/// <summary>What the certificate authority is doing.</summary>
internal enum AuthorityPhase
{
    Uninitialized,
    Initializing,
    Initialized,
    Renewing,
    Reconfiguring,
}

/// <summary>What signs now.</summary>
/// <param name="Root">As it is shown to everybody, with the certificates that go along with each one signed.</param>
internal sealed record ActiveAuthority(BuiltInProvider Provider, CARoot Root);
