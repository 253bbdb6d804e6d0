using Consul.Fast.Daemon.Client.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Client;

/// <summary>Judges how far a server's state is behind the leader's.</summary>
internal static class ServerLag
{
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the age of a server's state, or null if it does not respond in time. Reads the checks of a node that does not exist, so that
    /// the reply has only metadata and needs no permission.
    /// </summary>
    public static async Task<TimeSpan?> ProbeAsync(RpcPool pool, RpcServerAddress server)
    {
        if (pool.Liveness.WasFoundSilent(server)) return null;
        using var timeout = new CancellationTokenSource();
        var request = new NodeSpecificRequest { Node = "_replica-lag", Datacenter = server.Datacenter, AllowStale = true };
        Task<RpcResponse<RpcResult<IReadOnlyList<HealthCheck>>>> probe =
            pool.CallAsync(server, HealthMethods.NodeChecks.Call, request, timeout.Token).AsTask();
        // On a slow link, the probe waits behind a transfer for as long as that transfer makes progress.
        do await probe.WaitAtMostAsync(s_probeTimeout, pool.Timers.Time, CancellationToken.None);
        while (!probe.IsCompleted && pool.Liveness.HasBacklog(server));
        await timeout.CancelAsync();
        RpcResponse<RpcResult<IReadOnlyList<HealthCheck>>> response = await probe;
        if (response.Error is not { } error) return Measure(response.Value.Meta);
        // A server that rejects the probe, as under a rate limit, shows no lag. Leaving it would only shift the load.
        return response.Outcome == RpcOutcome.Rejected && !RetryRule.IsServerSpecific(error) ? TimeSpan.Zero : null;
    }

    /// <summary>Returns the age of the state that a reply came from. A former leader reports no age, so its age has no bound.</summary>
    public static TimeSpan Measure(in QueryMeta meta) =>
        meta is { KnownLeader: false, LastContactNs: 0 } ? TimeSpan.MaxValue : meta.LastContact;

    /// <summary>
    /// Returns whether the reply to a read shows that the server has lost contact with the leader. Only a stale read of the server's own
    /// datacenter describes that server, and some replies have no metadata.
    /// </summary>
    public static bool IsShownBy(RpcServerAddress server, QueryRequest read, in QueryMeta meta) =>
        read.AllowStale && (read.Datacenter.Length == 0 || read.Datacenter == server.Datacenter)
        && meta.Index > 0 && (!meta.KnownLeader || meta.LastContact > LocalRoute.LagMax);
}
