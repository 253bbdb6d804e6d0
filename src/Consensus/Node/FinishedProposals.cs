namespace Consul.Fast.Consensus.Node;

/// <summary>
/// Collects finished proposals and completes them in groups, outside the loop that finished them. Each group's continuations run
/// sequentially on one pool thread, which amortizes the thread switch.
/// </summary>
/// <remarks>Owned by one loop. Groups are linked through <see cref="LoopItem.Next"/>, so nothing is allocated.</remarks>
internal sealed class FinishedProposals
{
    private const int GroupSize = 16;

    private Proposal? _first;
    private Proposal? _last;
    private int _count;

    public void Add(Proposal proposal, ProposalResult result)
    {
        proposal.SetResult(result);
        if (_count == GroupSize) Dispatch();
        if (_last is null) _first = proposal;
        else _last.Next = proposal;
        _last = proposal;
        _count++;
    }

    /// <summary>Queues the current group on the thread pool.</summary>
    public void Dispatch()
    {
        if (Take() is { } group) ThreadPool.UnsafeQueueUserWorkItem(group, preferLocal: false);
    }

    /// <summary>Takes the group that has not been dispatched yet, or null. Executing the group completes its proposals.</summary>
    public IThreadPoolWorkItem? Take()
    {
        Proposal? first = _first;
        _first = null;
        _last = null;
        _count = 0;
        return first;
    }
}
