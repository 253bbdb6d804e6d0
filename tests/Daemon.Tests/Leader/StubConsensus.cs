using Consul.Fast.Consensus;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>A scripted consensus stub that records its calls. Starts as a follower.</summary>
internal sealed class StubConsensus : IConsensus
{
    public event Action<bool>? LeadershipChanged;

    public bool IsLeader { get; private set; }

    /// <summary>Every barrier waits for this task.</summary>
    public Task Barrier { get; set; } = Task.CompletedTask;

    public int Barriers { get; private set; }

    /// <summary>The error returned by a leadership transfer. If null, the transfer succeeds and this server becomes a follower.</summary>
    public string? TransferError { get; set; }

    public int Transfers { get; private set; }

    public bool HasLease => Status.Role == RaftRole.Leader;

    public bool HasPendingProposals => false;

    public RaftStatus Status => new(IsLeader ? RaftRole.Leader : RaftRole.Follower, 1, "", "", 7, 7, 7, 1, 0, 0, null);

    public (ClusterConfiguration Configuration, ulong Index) Configuration { get; set; } = (ClusterConfiguration.Empty, 0);

    public List<ConfigurationChange> Changes { get; } = [];

    public void Lead(bool isLeader)
    {
        IsLeader = isLeader;
        LeadershipChanged?.Invoke(isLeader);
    }

    public ValueTask<ProposalResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation = default) =>
        new(new ProposalResult(0, null, IsLeader ? null : RaftErrors.NotLeader));

    public async ValueTask<ProposalResult> BarrierAsync(CancellationToken cancellation = default)
    {
        Barriers++;
        await Barrier.WaitAsync(cancellation);
        return new ProposalResult(7, null, IsLeader ? null : RaftErrors.NotLeader);
    }

    public ValueTask<ProposalResult> ChangeConfigurationAsync(ConfigurationChange change, CancellationToken cancellation = default)
    {
        Changes.Add(change);
        return new(new ProposalResult(8, null, null));
    }

    public ValueTask<string?> TransferLeadershipAsync(string? serverId = null, CancellationToken cancellation = default)
    {
        Transfers++;
        if (TransferError is null) Lead(false);
        return new(TransferError);
    }

    public ValueTask<string?> VerifyLeaderAsync(CancellationToken cancellation = default) => new(IsLeader ? null : RaftErrors.NotLeader);

    public ValueTask<(SnapshotMeta? Snapshot, string? Error)> SnapshotAsync(CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public ValueTask<string?> RestoreAsync(SnapshotMeta meta, Stream state, CancellationToken cancellation = default) =>
        throw new NotSupportedException();
}
