using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// The period in which a new leader deletes no expired keys, because another server hangs. Renewals that agents sent to that server, which
/// is usually the previous leader, are retried only once gossip has marked it as failed. A server that rejects connections delays nothing.
/// </summary>
/// <param name="findServers">Returns the servers of the datacenter.</param>
internal sealed class ExpiryGrace(IServerContext server, Func<IEnumerable<ServerTags>> findServers, ServerStatsCall probe)
{
    /// <summary>Longer than gossip usually needs to detect a failure in a pool of a thousand agents.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Completes when the period of a leadership that begins now has ended.</summary>
    public async Task WaitAsync(CancellationToken leadership)
    {
        using var timeout = new CancellationTokenSource(s_probeTimeout, server.Time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, leadership);
        IEnumerable<ServerTags> others = findServers().Where(other => other.ShortName != server.NodeName);
        await Task.WhenAll(others.Select(other => ProbeAsync(other, deadline.Token)));
        if (!timeout.IsCancellationRequested) return;
        await Task.Delay(Duration - s_probeTimeout, server.Time, leadership).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A pooled connection to a hanging server may reach its keepalive timeout during the probe, so an error is retried.</summary>
    private async Task ProbeAsync(ServerTags other, CancellationToken deadline)
    {
        if ((await probe(other, deadline)).Error is not null && !deadline.IsCancellationRequested) await probe(other, deadline);
    }
}
