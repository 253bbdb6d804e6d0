using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Permanently removes a leaving server from its cluster, so that the quorum size shrinks before the server stops. Used once, by a single
/// caller.
/// </summary>
/// <param name="id">This server's Raft ID.</param>
internal sealed class LeaveSequence(IConsensus consensus, ServerLookup servers, string id, TimeProvider time, ILogger logger)
{
    /// <summary>Older servers do not support leadership transfer.</summary>
    private static readonly Version s_handOverSince = new(1, 6, 0);

    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private bool _isLeader;

    private ClusterConfiguration Configuration => consensus.Configuration.Configuration;

    /// <summary>
    /// If this server is the leader and there are other voters, transfers leadership, or removes this server from the cluster if the
    /// transfer fails. Call before leaving the gossip pools.
    /// </summary>
    public async Task HandOverAsync()
    {
        _isLeader = consensus.Status.Role == RaftRole.Leader;
        if (!_isLeader || Configuration.Servers.Count(static server => server.Suffrage == Suffrage.Voter) <= 1) return;
        if (await TransferAsync())
        {
            _isLeader = false;
            return;
        }

        ProposalResult removed = await consensus.ChangeConfigurationAsync(new ConfigurationChange(ConfigurationChangeKind.Remove, id));
        if (removed.Error is not null) ServerLog.SelfNotRemoved(logger, removed.Error);
    }

    /// <summary>
    /// Waits until this server sees that the leader has removed it from the cluster. Stopping earlier could cost the remaining servers
    /// their quorum. Call after leaving the gossip pools.
    /// </summary>
    public async Task AwaitRemovalAsync()
    {
        if (_isLeader) return;
        long start = time.GetTimestamp();
        while (Configuration.Servers.Any(server => server.Id == id))
        {
            if (time.GetElapsedTime(start) >= RemovalTimeout)
            {
                ServerLog.StillInConfiguration(logger);
                return;
            }

            await Task.Delay(PollInterval, time);
        }
    }

    private async ValueTask<bool> TransferAsync()
    {
        foreach (ServerTags server in servers.All)
        {
            if (!BuildVersion.IsAtLeast(server.Build, s_handOverSince)) return false;
        }

        if (await consensus.TransferLeadershipAsync() is not { } error) return true;
        ServerLog.LeavesAsLeader(logger, error);
        return false;
    }
}
