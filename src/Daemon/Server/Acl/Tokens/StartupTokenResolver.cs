using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Resolves tokens on a server that has restarted and not yet applied its log. Until a leader reports what is committed, its state
/// is only its last snapshot, which lacks newer tokens and still has deleted ones. The requests that such a server serves, such as
/// <c>operator raft recover</c> and the agent endpoints, are authorized against the whole log instead. That log may lack the newest tokens,
/// so a token that the server never had is not reported as unknown until the server has caught up with a leader. Thread safe.
/// </summary>
/// <param name="inner">The resolver for a server that has caught up.</param>
/// <param name="createScratch">Creates an empty store, and a resolver that reads it.</param>
/// <param name="master">The agent master token, empty for none.</param>
internal sealed class StartupTokenResolver(
    ITokenResolver inner, StateStore store, ILogStore log, Func<RaftStatus> raft, Func<(StateStore, LocalTokenResolver)> createScratch,
    Func<string> master, ILogger logger) : ITokenResolver
{
    private readonly Lock _gate = new();
    private readonly ulong _logEndAtStart = log.LastIndex;
    private Task<Replayed?>? _replay;
    private volatile bool _hasCaughtUp;

    /// <summary>Whether the log may lack tokens that were committed before this server started.</summary>
    private volatile bool _mayLackTokens = true;

    public bool IsEnabled => true;

    public ValueTask<ResolvedToken> ResolveAsync(string secret) =>
        HasCaughtUp() || PolicyCompiler.IsMaster(secret, master()) ? ResolveFromStateAsync(secret) : ResolveFromLogAsync(secret);

    public ResolvedToken? FindLastKnown(string secret) => inner.FindLastKnown(secret);

    public Task? WaitForChange(ResolvedToken known, CancellationToken cancellation) =>
        HasCaughtUp() ? inner.WaitForChange(known, cancellation) : null;

    private bool HasCaughtUp()
    {
        if (_hasCaughtUp) return true;
        RaftStatus status = raft();
        if (status.AppliedIndex < _logEndAtStart && status.CompleteAt is null) return false;
        lock (_gate) (_hasCaughtUp, _replay) = (true, null);
        return true;
    }

    private ValueTask<ResolvedToken> ResolveFromStateAsync(string secret)
    {
        if (!_mayLackTokens) return inner.ResolveAsync(secret);
        RaftStatus status = raft();
        if (status.CompleteAt is not null || status.Role == RaftRole.Leader) _mayLackTokens = false;
        return _mayLackTokens ? ResolveFromIncompleteStateAsync(secret) : inner.ResolveAsync(secret);
    }

    private async ValueTask<ResolvedToken> ResolveFromIncompleteStateAsync(string secret)
    {
        // A token that was already stored is unknown because it has expired.
        bool wasStored = Contains(store.Current, secret);
        ResolvedToken found = await inner.ResolveAsync(secret);
        return found.IsUnknown && !wasStored ? ResolvedToken.Unverified : found;
    }

    private async ValueTask<ResolvedToken> ResolveFromLogAsync(string secret)
    {
        // Raft publishes its first status after it has loaded the snapshot.
        Replayed? replayed = raft().LastLogIndex == 0 ? null : await StartReplay();
        if (HasCaughtUp()) return await ResolveFromStateAsync(secret);
        if (replayed is null) return ResolvedToken.Unverified;
        if (Contains(replayed.State, secret)) return replayed.Tokens.Resolve(secret);
        // The log deletes the token, or the token is known only to the leader or to the primary datacenter.
        return Contains(store.Current, secret) ? ResolvedToken.NotFound : await ResolveFromStateAsync(secret);
    }

    private static bool Contains(ClusterState state, string secret) =>
        state.AclTokenBySecret(secret.Length == 0 ? AclToken.AnonymousSecret : secret, watches: null).Value is not null;

    private Task<Replayed?> StartReplay()
    {
        lock (_gate) return _hasCaughtUp ? Task.FromResult<Replayed?>(null) : _replay ??= Task.Run(Replay);
    }

    private Replayed? Replay()
    {
        (StateStore scratch, LocalTokenResolver tokens) = createScratch();
        try
        {
            // The index is read before the state, so that no entry is skipped if the server applies entries meanwhile.
            ulong first = raft().AppliedIndex + 1;
            AclReplay.Run(scratch, store, log, first, Math.Min(_logEndAtStart, log.LastIndex));
            return new Replayed(scratch.Current, tokens);
        }
        catch (Exception ex) when (ex is IOException or InvalidDataException or FatalApplyException)
        {
            TokenResolverLog.ReplayFailed(logger, ex.Message);
            return null;
        }
    }

    private sealed record Replayed(ClusterState State, LocalTokenResolver Tokens);
}
