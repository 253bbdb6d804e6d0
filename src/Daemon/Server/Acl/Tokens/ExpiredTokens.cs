using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Reaps expired tokens. They are already unusable, so this only frees their storage. Global tokens are deleted in the primary datacenter,
/// and replication removes them elsewhere.
/// </summary>
internal sealed class ExpiredTokens(AclContext acl, ILogger logger)
{
    private const int BatchMax = 4096;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    /// <summary>The polling interval when no token is due to expire.</summary>
    private static readonly TimeSpan s_sleep = TimeSpan.FromMinutes(10);

    private GoTime RetentionTime => GoTime.From(acl.Server.Retention.GetUtcNow());

    /// <summary>Runs until canceled.</summary>
    public async Task RunAsync(CancellationToken leading)
    {
        var watches = new WatchSet();
        while (!leading.IsCancellationRequested)
        {
            await DeleteAsync(leading);
            await Task.Delay(s_interval, acl.Server.Time, leading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (leading.IsCancellationRequested) return;
            watches.Clear();
            ClusterState state = acl.State;
            TimeSpan untilNext = Until(state.NextAclExpiry(local: true, watches));
            if (acl.Routing.IsPrimary && Until(state.NextAclExpiry(local: false, watches)) is var global && global < untilNext)
                untilNext = global;
            if (untilNext > TimeSpan.Zero) await acl.Server.Store.Watches.WaitAsync(watches, state.Version, untilNext, leading);
        }
    }

    /// <summary>Deletes the expired tokens that this datacenter owns.</summary>
    public async ValueTask DeleteAsync(CancellationToken leading)
    {
        if (acl.Routing.KeepsTokens) await DeleteAsync(local: true, leading);
        if (acl.Routing.IsPrimary) await DeleteAsync(local: false, leading);
    }

    private TimeSpan Until(GoTime? expiry)
    {
        if (expiry is not { } end) return s_sleep;
        TimeSpan left = TimeSpan.FromTicks(end.NanosecondsSince(RetentionTime) / TimeSpan.NanosecondsPerTick);
        return left < s_sleep ? left : s_sleep;
    }

    private async ValueTask DeleteAsync(bool local, CancellationToken leading)
    {
        IReadOnlyList<AclToken> expired = acl.State.ExpiredAclTokens(local, RetentionTime, BatchMax);
        if (expired.Count == 0) return;
        string locality = local ? "local" : "global";
        AclLog.DeletingExpired(logger, expired.Count, locality);
        var command = new AclTokenDeleteRequest([.. expired.Select(static token => token.AccessorId)]);
        if (await acl.ApplyAsync(command) is { } error && !leading.IsCancellationRequested)
            AclLog.ReapFailed(logger, locality, error);
    }
}
