using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>Fetches one server's Raft stats. Must return promptly when cancelled.</summary>
internal delegate ValueTask<RpcResult<RaftStats>> ServerStatsCall(ServerTags server, CancellationToken cancellation);

/// <summary>Fetches the Raft stats of servers concurrently, so that the results are from about the same time.</summary>
internal sealed class ServerStatsFetcher(ServerStatsCall call, TimeProvider time, ILogger logger)
{
    private const string TooLate = "context deadline exceeded";

    /// <summary>Returns the stats by server ID. Servers that do not reply within the timeout are omitted and logged.</summary>
    public async Task<Dictionary<string, ServerProgress>> FetchAsync(
        IReadOnlyList<ServerTags> servers, TimeSpan limit, CancellationToken cancellation)
    {
        Dictionary<string, ServerProgress> reported = new(StringComparer.Ordinal);
        if (servers.Count == 0) return reported;
        using var timer = new CancellationTokenSource(limit, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        ServerProgress?[] results = await Task.WhenAll(servers.Select(server => QueryAsync(server, deadline.Token)));
        for (int i = 0; i < results.Length; i++)
        {
            if (results[i] is { } stats) reported[servers[i].Id] = stats;
        }

        return reported;
    }

    private async Task<ServerProgress?> QueryAsync(ServerTags server, CancellationToken deadline)
    {
        RpcResult<RaftStats> result = await call(server, deadline);
        if (result.Error is not { } error)
        {
            // A server that has had no contact with a leader reports "never". As in Consul, that is treated as zero.
            bool hasReceived = GoDuration.TryParse(result.Value.LastContact, out long contactNs, out _);
            return new ServerProgress(hasReceived ? contactNs : 0, result.Value.LastTerm, result.Value.LastIndex);
        }

        AutopilotLog.ServerSilent(logger, server.ShortName, deadline.IsCancellationRequested ? TooLate : error);
        return null;
    }
}
