using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Upgrades legacy tokens by assigning an accessor ID, so that the current ACL endpoints can read and update them.</summary>
internal sealed class TokenRenewal(AclContext acl, ILogger logger)
{
    private const int BatchMax = 128;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    /// <summary>Maximum interval between checks when nothing changes.</summary>
    private static readonly TimeSpan s_sleep = TimeSpan.FromMinutes(10);

    /// <summary>Upgrades legacy tokens until cancelled.</summary>
    public async Task RunAsync(CancellationToken leading)
    {
        var watches = new WatchSet();
        while (!leading.IsCancellationRequested)
        {
            watches.Clear();
            ClusterState state = acl.State;
            if (state.AclTokensWithoutAccessor(watches).Count == 0)
            {
                await acl.Server.Store.Watches.WaitAsync(watches, state.Version, s_sleep, leading);
                continue;
            }

            if (await RenewAsync() is { } error && !leading.IsCancellationRequested) AclLog.UpgradeFailed(logger, error);
            await Task.Delay(s_interval, acl.Server.Time, leading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Upgrades the next batch of legacy tokens. A token that is modified concurrently keeps the modification and is upgraded in a later
    /// batch.
    /// </summary>
    /// <returns>An error message, or null on success.</returns>
    public ValueTask<string?> RenewAsync() => acl.ApplyAsync(
        new AclTokenSetRequest { Tokens = [.. acl.State.AclTokensWithoutAccessor(null).Take(BatchMax).Select(Renew)], Cas = true });

    private AclToken Renew(AclToken old)
    {
        bool isAnonymous = old.SecretId == AclToken.AnonymousSecret;
        AclToken token = old with { AccessorId = isAnonymous ? AclToken.AnonymousId : acl.NewTokenId() };
        if (!old.HasLinks && old.Type == AclToken.Management)
            token = token with { Policies = [new AclLink(AclPolicy.GlobalManagementId)] };
        return token with { Hash = AclHash.Compute(token) };
    }
}
