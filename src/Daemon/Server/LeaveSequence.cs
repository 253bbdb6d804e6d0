using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// The Raft steps before a server stops: a leader transfers its leadership, and a server that leaves permanently is removed from its
/// cluster, so that the quorum size shrinks first. Used once.
/// </summary>
/// <param name="id">This server's Raft ID.</param>
internal sealed class LeaveSequence(
    IConsensus consensus, ServerLookup servers, ServerReadiness readiness, string id, TimeProvider time, ILogger logger)
{
    /// <summary>Older servers do not support leadership transfer.</summary>
    private static readonly Version s_handOverSince = new(1, 6, 0);

    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>How long a stopping leader waits for the other voters to reply.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Bounds the transfer of a stopping leader. For a leaving one, bounds only the waits before and after the transfer.</summary>
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Whether no other server took over, so that no leader is going to remove this server.</summary>
    private volatile bool _hasRemainedLeader;

    /// <summary>The term in which <see cref="HandOverAsync"/> last found this server to be the leader.</summary>
    private ulong _handedOverTerm;

    private ClusterConfiguration Configuration => consensus.Configuration.Configuration;

    private string[] Voters => Configuration.ListVoterIds();

    private bool SupportsTransfer => servers.All.All(static server => BuildVersion.IsAtLeast(server.Build, s_handOverSince));

    /// <summary>
    /// If this server is the leader and the other voters can continue without it, transfers leadership. This server remains a voter,
    /// whatever the outcome.
    /// </summary>
    /// <param name="isReachable">Probes another server. Returns false on cancellation.</param>
    public async Task StepDownAsync(Func<ServerTags, CancellationToken, Task<bool>> isReachable)
    {
        // This server may be about to win an election that began before it declined leadership.
        long start = time.GetTimestamp();
        while (consensus.Status.Role == RaftRole.Candidate && time.GetElapsedTime(start) < ProbeTimeout)
            await Task.Delay(PollInterval, time);
        if (consensus.Status.Role != RaftRole.Leader || Voters.Length <= 1 || !SupportsTransfer) return;
        if (!await HasOtherQuorumAsync(isReachable)) ServerLog.NoSuccessor(logger);
        else if (await TransferAsync(awaitsOutcome: false) is { } error) ServerLog.StopsAsLeader(logger, error);
        else ServerLog.TransferredBeforeStop(logger);
    }

    /// <summary>
    /// If this server is the leader and there are other voters, transfers leadership, or removes this server from the cluster if the
    /// transfer fails. Call before leaving the gossip pools.
    /// </summary>
    public async Task HandOverAsync()
    {
        RaftStatus status = consensus.Status;
        if (status.Role != RaftRole.Leader) return;
        _handedOverTerm = status.Term;
        if (Voters.Length > 1 && SupportsTransfer)
        {
            if (await TransferAsync(awaitsOutcome: true) is not { } error) return;
            ServerLog.LeavesAsLeader(logger, error);
        }

        _hasRemainedLeader = true;
        if (Voters.Length <= 1) return;
        ProposalResult removed = await consensus.ChangeConfigurationAsync(new ConfigurationChange(ConfigurationChangeKind.Remove, id));
        if (removed.Error is not null) ServerLog.SelfNotRemoved(logger, removed.Error);
    }

    /// <summary>
    /// Hands over whenever this server is elected during its leave. That happens if an election had already begun, or if no other voter
    /// has the whole log.
    /// </summary>
    public async Task HandOverAgainAsync(Task until)
    {
        while (!until.IsCompleted)
        {
            if (consensus.Status is { Role: RaftRole.Leader, Term: var term } && term != _handedOverTerm) await HandOverAsync();
            await until.WaitAtMostAsync(PollInterval, time, CancellationToken.None);
        }
    }

    /// <summary>
    /// Waits until this server sees that the leader has removed it from the cluster. Stopping earlier could cost the remaining servers
    /// their quorum. Call after leaving the gossip pools.
    /// </summary>
    public async Task AwaitRemovalAsync()
    {
        if (_hasRemainedLeader) return;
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

    /// <summary>Probes the other voters, because Raft and gossip need seconds to notice that they have stopped too.</summary>
    private async Task<bool> HasOtherQuorumAsync(Func<ServerTags, CancellationToken, Task<bool>> isReachable)
    {
        string[] voters = Voters;
        int missing = (voters.Length / 2) + 1;
        using var timeout = new CancellationTokenSource(ProbeTimeout, time);
        IEnumerable<ServerTags> others = voters.Where(voter => voter != id).Select(servers.ById).OfType<ServerTags>();
        await foreach (Task<bool> probe in Task.WhenEach(others.Select(server => isReachable(server, timeout.Token))))
        {
            if (await probe && --missing == 0) break;
        }

        await timeout.CancelAsync();
        return missing == 0;
    }

    /// <summary>
    /// Holds new RPCs, finishes those that a loss of leadership would fail, and transfers leadership. Then waits for the successor, which
    /// cannot announce itself once the RPC port is closed. Returns the error, or null.
    /// </summary>
    /// <param name="awaitsOutcome">Whether to wait as long as Raft tries, because it accepts no configuration change until then.</param>
    private async Task<string?> TransferAsync(bool awaitsOutcome)
    {
        using var timeout = new CancellationTokenSource(TransferTimeout, time);
        readiness.IsHandingOver = true;
        try
        {
            // A slow disk must leave time for the transfer, which also reports any lasting error of this step.
            await FinishRequestsAsync().WaitAtMostAsync(TransferTimeout / 2, time, CancellationToken.None);
            CancellationToken limit = awaitsOutcome ? CancellationToken.None : timeout.Token;
            if (await consensus.TransferLeadershipAsync(serverId: null, limit) is { } error) return error;
            while (!timeout.IsCancellationRequested && consensus.Status is { Role: RaftRole.Leader } or { LeaderAddress: "" })
                await Task.Delay(PollInterval, time);
            return null;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return "no other server took over in time";
        }
        finally
        {
            readiness.IsHandingOver = false;
        }
    }

    /// <summary>Waits for the consistent reads and writes in flight. The heartbeats also show Raft which voters can take over.</summary>
    private async Task FinishRequestsAsync()
    {
        if (await consensus.VerifyLeaderAsync() is null && consensus.HasPendingProposals) await consensus.BarrierAsync();
    }
}
