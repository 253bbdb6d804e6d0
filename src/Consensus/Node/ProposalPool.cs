using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Consensus.Node;

/// <summary>A pool of reusable proposals, and the gate that limits them. Thread safe.</summary>
internal sealed class ProposalPool(CapacityGate gate)
{
    private const int MaxRetained = 1024;

    private readonly Lock _lock = new();
    private readonly Stack<Proposal> _free = new();

    public CapacityGate Gate => gate;

    public Proposal Rent()
    {
        lock (_lock)
        {
            if (_free.TryPop(out Proposal? proposal)) return proposal;
        }

        return new Proposal(this);
    }

    public void Return(Proposal proposal)
    {
        lock (_lock)
        {
            if (_free.Count < MaxRetained) _free.Push(proposal);
        }
    }
}
