using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>
/// Ends a subscription when its token's permissions change, so that the subscriber discards what it has received and subscribes again.
/// Thread safe.
/// </summary>
/// <param name="tokenTtl">The poll interval for a token that this server does not store, and therefore cannot watch.</param>
internal sealed class TokenGuard(StateStore store, ITokenResolver tokens, TimeSpan tokenTtl)
{
    /// <summary>A watch needs a timeout. When it expires, the guard only checks again.</summary>
    private static readonly TimeSpan s_watchTimeout = TimeSpan.FromHours(1);

    private static readonly TimeSpan s_pollIntervalMin = TimeSpan.FromSeconds(1);

    /// <summary>Whether the token still has the permissions that the subscription started with.</summary>
    public async ValueTask<bool> IsUnchangedAsync(string secret, ResolvedToken subscriber) =>
        (await tokens.ResolveAsync(secret)).PermissionsVersion == subscriber.PermissionsVersion;

    /// <summary>Runs until <paramref name="stop"/> fires or the permissions change. In both cases the subscription ends.</summary>
    public async Task WatchAsync(string secret, ResolvedToken subscriber, EventSubscription subscription, CancellationToken stop)
    {
        try
        {
            while (await WaitForChangeAsync(secret, subscriber, stop)) continue;
        }
        finally
        {
            subscription.End();
        }
    }

    /// <returns>Whether to check again.</returns>
    private async ValueTask<bool> WaitForChangeAsync(string secret, ResolvedToken subscriber, CancellationToken stop)
    {
        var watches = new WatchSet();
        ulong version = store.Current.Version;
        bool isStored = WatchToken(store.Current, secret, watches);
        if (!await IsUnchangedAsync(secret, subscriber)) return false;
        TimeSpan timeout = isStored ? s_watchTimeout : tokenTtl > s_pollIntervalMin ? tokenTtl : s_pollIntervalMin;
        return await store.Watches.WaitAsync(watches, version, timeout, stop) != WakeReason.Cancelled;
    }

    /// <summary>Watches the token with its roles and policies. Returns false if the token is not stored.</summary>
    private static bool WatchToken(ClusterState state, string secret, WatchSet watches)
    {
        if (state.AclTokenBySecret(secret.Length == 0 ? AclToken.AnonymousSecret : secret, watches).Value is not { } token) return false;
        IEnumerable<AclLink> ofRoles = (token.Roles ?? []).SelectMany(role => state.AclRole(role.Id, watches).Value?.Policies ?? []);
        foreach (AclLink policy in ofRoles.Concat(token.Policies ?? [])) state.AclPolicy(policy.Id, watches);
        return true;
    }
}
