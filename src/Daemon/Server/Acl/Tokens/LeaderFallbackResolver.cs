using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Queries the leader for token secrets that this server does not know. A new token is acknowledged once a quorum has persisted it, and may
/// be used immediately through any server, including one that has not applied it yet. Without the leader's reply, a
/// secret is reported as unknown only if this server has seen its token deleted. Thread safe.
/// </summary>
/// <param name="findAuthority">See <see cref="TokenAuthorityFinder"/>.</param>
/// <param name="fetch">Reads a token from the leader. Supports cancellation.</param>
internal sealed class LeaderFallbackResolver(
    LocalTokenResolver stored, StateStore store, Func<ValueTask<TokenAuthority>> findAuthority,
    Func<TokenGetRequest, ValueTask<RpcResult<TokenResponse>>> fetch, string datacenter, TimeProvider time) : ITokenResolver
{
    /// <summary>Limits concurrent leader lookups for unknown tokens. Further requests do without the leader.</summary>
    private const int LookupsMax = 64;

    /// <summary>The timeout for each reply of the leader, and for this server and the leader to agree on a token.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    /// <summary>The wait before the leader is queried again. It doubles after each query.</summary>
    private static readonly TimeSpan s_initialBackoff = TimeSpan.FromMilliseconds(40);

    private int _lookupsInFlight;

    public bool IsEnabled => true;

    public ValueTask<ResolvedToken> ResolveAsync(string secret)
    {
        ResolvedToken found = stored.Resolve(secret);
        return found.IsUnknown ? ConfirmAsync(secret) : new(found);
    }

    public Task? WaitForChange(ResolvedToken known, CancellationToken cancellation) => stored.WaitForChange(known, cancellation);

    private async ValueTask<ResolvedToken> ConfirmAsync(string secret)
    {
        TokenAuthority authority = await findAuthority();
        // A stored token has expired or has just arrived, so the leader has nothing to add.
        if (authority == TokenAuthority.Local || IsStored(secret)) return stored.Resolve(secret);
        bool? exists = null;
        try
        {
            if (Interlocked.Increment(ref _lookupsInFlight) <= LookupsMax && authority == TokenAuthority.Leader)
                exists = await IsKnownAsync(secret);
            if (exists == true) exists = await WaitForAgreementAsync(secret);
        }
        finally
        {
            Interlocked.Decrement(ref _lookupsInFlight);
        }

        ResolvedToken found = stored.Resolve(secret);
        bool isAbsent = exists is { } known ? !known : stored.HasResolved(secret);
        return found.IsUnknown && !isAbsent ? ResolvedToken.Unverified : found;
    }

    /// <returns>Null if the leader has not replied.</returns>
    private async Task<bool?> IsKnownAsync(string secret)
    {
        using var limit = new CancellationTokenSource(s_timeout, time);
        RpcResult<TokenResponse> result = await fetch(new TokenGetRequest
        {
            Datacenter = datacenter,
            TokenId = secret,
            TokenIdType = TokenGetRequest.Secret,
            Token = secret,
            Cancellation = limit.Token,
        });
        if (result.Error is { } error) return RpcErrors.IsAclDenied(error) ? false : null;
        // A token that only another datacenter knows will not be replicated here.
        return result.Value.Token is not null && result.Value.SourceDatacenter == datacenter;
    }

    /// <summary>
    /// Waits for a token that only the leader has. Either server may be behind: this one has not applied the token's creation, or the
    /// leader has not applied its deletion. Indexes cannot distinguish these cases, because a restore brings back old tokens.
    /// </summary>
    /// <returns>False if the leader no longer has the token.</returns>
    private async Task<bool> WaitForAgreementAsync(string secret)
    {
        var held = new HoldTimer(s_timeout, time);
        for (TimeSpan backoff = s_initialBackoff; held.Left is { Ticks: > 0 } left; backoff *= 2)
        {
            await WaitForTokenAsync(secret, backoff < left ? backoff : left);
            if (IsStored(secret)) return true;
            if (await IsKnownAsync(secret) == false) return false;
        }

        return true;
    }

    private bool IsStored(string secret) => store.Current.AclTokenBySecret(secret, watches: null).Value is not null;

    private async Task WaitForTokenAsync(string secret, TimeSpan timeout)
    {
        var watches = new WatchSet();
        ClusterState state = store.Current;
        if (state.AclTokenBySecret(secret, watches).Value is null)
            await store.Watches.WaitAsync(watches, state.Version, timeout, CancellationToken.None);
    }
}
