using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>
/// Does the leader's work for one peering: dials the peer, and removes the imports once the peering has ended. Each step starts from the
/// stored record, so the work continues after a failover or a restore.
/// </summary>
internal sealed class PeeringWorker(PeerContext context, string id, PeeringLink link)
{
    private static readonly TimeSpan s_removalBackoff = TimeSpan.FromSeconds(2);

    /// <summary>Runs until the record has been removed or leadership is lost.</summary>
    public async Task RunAsync(CancellationToken leadership)
    {
        if (context.State.PeeringById(id, watches: null).Value is not { } first) return;
        if (first.IsProvisional)
        {
            await ExpireAsync(leadership);
            return;
        }

        // Imported mesh services have virtual IPs. Enabling them tags local proxies too, so no message of the peer may cause it.
        if (context.Server.Config.Connect.Enabled) await context.VirtualIps.EnableOrWarnAsync();
        var watches = new WatchSet();
        PeeringDialer? dialer = null;
        Task closed = Task.CompletedTask;
        while (!leadership.IsCancellationRequested)
        {
            ClusterState state = context.State;
            watches.Clear();
            if (state.PeeringById(id, watches).Value is not { } peering) break;
            bool dials = peering is { IsActive: true, IsDialer: true } && !state.IsPaused(peering);
            string secret = dials ? state.PeeringSecrets(id, watches)?.Active ?? "" : "";
            // A new token starts without the backoff and the errors of the old one.
            if (secret != (dialer?.Secret ?? ""))
                (dialer, link.Report) = (secret.Length > 0 ? new PeeringDialer(context, link, secret) : null, null);
            TimeSpan wait = dialer is null ? PeerContext.IdleWait : dialer.NextAttemptAt - context.Now;
            if (state.AwaitsPeeringCleanup(peering.Name, watches: null))
            {
                await RemoveAsync(leadership);
            }
            else if (wait > TimeSpan.Zero)
            {
                await context.Server.Store.Watches.WaitAsync(watches, state.Version, wait, leadership);
            }
            else
            {
                await closed;
                await dialer!.AttemptAsync(peering, leadership);
                closed = dialer.Closed;
            }
        }

        await closed;
    }

    /// <summary>Removes a provisional record when its request has ended, or must have.</summary>
    private async Task ExpireAsync(CancellationToken leadership)
    {
        TimeSpan end = context.Now + ProvisionalPeering.Lifetime;
        var watches = new WatchSet();
        while (!leadership.IsCancellationRequested)
        {
            ClusterState state = context.State;
            watches.Clear();
            if (state.PeeringById(id, watches).Value is not { } record) return;
            TimeSpan left = end - context.Now;
            if (!record.IsActive)
            {
                await RemoveAsync(leadership);
            }
            else if (left > TimeSpan.Zero)
            {
                await context.Server.Store.Watches.WaitAsync(watches, state.Version, left, leadership);
            }
            else
            {
                end = context.Now + s_removalBackoff;
                await new ProvisionalPeering(context, record).DisposeAsync();
            }
        }
    }

    /// <summary>Waits for the stream to end. A terminated peering that has got a new token in the meantime keeps its imports.</summary>
    private async Task RemoveAsync(CancellationToken leadership)
    {
        using (await link.EnterAsync())
        {
            if (context.State.PeeringById(id, watches: null).Value is not { IsActive: false } peering) return;
            var batch = new ImportBatch(context.State, peering.Name);
            batch.RemoveAll();
            if ((await context.ApplyAllAsync(batch.Requests) ?? await RemoveRecordsAsync(peering)) is not { } error) return;
            if (!leadership.IsCancellationRequested) PeerStreamLog.RemovalFailed(context.Logger, peering.Name, error);
        }

        await context.Time.SleepAsync(s_removalBackoff, leadership);
    }

    private async Task<string?> RemoveRecordsAsync(ClusterPeering peering)
    {
        if (context.State.TrustBundle(peering.Name, watches: null).Value is not null
            && await context.ApplyAsync(new TrustBundleDeleteRequest(peering.Name)) is { } failed)
        {
            return failed;
        }

        if (peering.State != PeeringState.Deleting) return null;
        string? error = await context.ApplyAsync(new PeeringDeleteRequest(peering.Name));
        if (error is null && !peering.IsProvisional) PeerStreamLog.Deleted(context.Logger, peering.Name);
        return error;
    }
}
