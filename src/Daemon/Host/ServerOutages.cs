using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Http.Ui;
using Consul.Fast.Daemon.Server;

namespace Consul.Fast.Daemon.Host;

/// <summary>Connects the outage tracker to the local server's state.</summary>
internal static class ServerOutages
{
    private static readonly TimeSpan s_oldestState = TimeSpan.FromSeconds(5);

    /// <param name="server">Null on a client agent, which has no catalog and therefore reports no outages.</param>
    public static OutageTracker CreateTracker(ServerNode? server, TimeProvider time) =>
        new(time, () => server is not null && IsUpToDate(server) && server.Store.Current is { IsReleased: false } state ? state : null);

    private static bool IsUpToDate(ServerNode server)
    {
        RaftStatus status = server.Consensus.Status;
        return status.Role == RaftRole.Leader
            ? server.ConsistentReadReady
            : status.CompleteAt is { } complete && server.Time.GetElapsedTime(complete) < s_oldestState;
    }
}
