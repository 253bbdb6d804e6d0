using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Asks the leader about secrets that this server does not know. A new token is acknowledged as soon as a majority has it on disk, and
/// its owner may use it at once through any server: also through one that learns of it a moment later. Thread safe.
/// </summary>
/// <param name="isBehind">Whether another server leads, so that this one may know less.</param>
/// <param name="ask">Asks that one; it can be cancelled.</param>
internal sealed class LeaderFallbackResolver(
    LocalTokenResolver stored, StateStore store, Func<bool> isBehind, Func<TokenGetRequest, ValueTask<RpcResult<TokenResponse>>> ask,
    string datacenter) : ITokenResolver
{
    /// <summary>Wrong secrets are without number: who asks beyond this many at once gets the answer of this server's own state.</summary>
    private const int AskingMax = 64;

    /// <summary>For the leader's answer, and again for the token to arrive here.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private int _asking;

    public bool IsEnabled => true;

    public ValueTask<ResolvedToken> ResolveAsync(string secret)
    {
        ResolvedToken found = stored.Resolve(secret);
        return ReferenceEquals(found, ResolvedToken.NotFound) && isBehind() ? new(AskAsync(secret)) : new(found);
    }

    private async Task<ResolvedToken> AskAsync(string secret)
    {
        // One that is here and has expired is no news.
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
        using var limit = new CancellationTokenSource(s_patience);
        RpcResult<TokenResponse> answer = await ask(new TokenGetRequest
        {
            Datacenter = datacenter,
            TokenId = secret,
            TokenIdType = TokenGetRequest.Secret,
            Token = secret,
            Cancellation = limit.Token,
        });
        // What only another datacenter knows will not arrive.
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
