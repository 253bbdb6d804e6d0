using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Queries the leader for token secrets that this server does not know. A new token is acknowledged once a quorum has persisted it, and may
/// be used immediately through any server, including one that has not applied it yet. Thread safe.
/// </summary>
/// <param name="isBehind">Returns whether another server is the leader, so that this server may be lagging.</param>
/// <param name="ask">Reads a token from the leader. Supports cancellation.</param>
internal sealed class LeaderFallbackResolver(
    LocalTokenResolver stored, StateStore store, Func<bool> isBehind, Func<TokenGetRequest, ValueTask<RpcResult<TokenResponse>>> ask,
    string datacenter, TimeProvider time) : ITokenResolver
{
    /// <summary>Limits concurrent leader lookups for unknown tokens. Further requests are resolved from local state.</summary>
    private const int AskingMax = 64;

    /// <summary>The timeout for the leader's reply, and again for the token to be replicated to this server.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private int _asking;

    public bool IsEnabled => true;

    public ValueTask<ResolvedToken> ResolveAsync(string secret)
    {
        ResolvedToken found = stored.Resolve(secret);
        return found.IsUnknown && isBehind() ? new(AskAsync(secret)) : new(found);
    }

    private async Task<ResolvedToken> AskAsync(string secret)
    {
        // The token is present but expired, so the leader has nothing to add.
        if (store.Current.AclTokenBySecret(secret, null).Value is not null) return ResolvedToken.NotFound;
        try
        {
            if (Interlocked.Increment(ref _asking) <= AskingMax && await IsKnownAsync(secret)) await ArriveAsync(secret);
        }
        finally
        {
            Interlocked.Decrement(ref _asking);
        }

        return stored.Resolve(secret);
    }

    private async Task<bool> IsKnownAsync(string secret)
    {
        using var limit = new CancellationTokenSource(s_patience, time);
        RpcResult<TokenResponse> answer = await ask(new TokenGetRequest
        {
            Datacenter = datacenter,
            TokenId = secret,
            TokenIdType = TokenGetRequest.Secret,
            Token = secret,
            Cancellation = limit.Token,
        });
        // A token that only another datacenter knows will not be replicated here.
        return answer.Error is null && answer.Value.Token is not null && answer.Value.SourceDatacenter == datacenter;
    }

    private async Task ArriveAsync(string secret)
    {
        var watches = new WatchSet();
        ClusterState state = store.Current;
        if (state.AclTokenBySecret(secret, watches).Value is null)
            await store.Watches.WaitAsync(watches, state.Version, s_patience, CancellationToken.None);
    }
}
