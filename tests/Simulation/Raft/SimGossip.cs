using Consul.Fast.Net;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// Simulates the addresses that each server has learned through gossip. A restarted server knows none, and the others still know its former
/// address. Gossip is immediate in shapes that reuse no addresses.
/// </summary>
internal sealed class SimGossip(SimCluster cluster, SeededRandom random)
{
    private readonly Dictionary<(SimServer Observer, string Id), string> _known = [];

    /// <summary>Whether a server that starts learns no address, and remains unknown at its own.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Returns the address that the observer knows for a server ID, or null.</summary>
    public string? GetAddress(SimServer observer, string id) =>
        cluster.Shape.ReusesAddresses ? _known.GetValueOrDefault((observer, id)) : cluster.Find(id)?.Address;

    /// <summary>Lets a started server and the others learn each other's addresses, in some cases only after several elections.</summary>
    public void OnStart(SimServer server)
    {
        if (!cluster.Shape.ReusesAddresses) return;
        ulong delayMax = random.Below(2) == 0 ? 8000u : 500u;
        foreach (SimServer other in cluster.Servers)
        {
            _known.Remove((server, other.Id));
            if (other == server || !other.IsUp || IsSilent) continue;
            LearnLater(server, other, delayMax);
            LearnLater(other, server, delayMax);
        }

        _known[(server, server.Id)] = server.Address;
    }

    /// <summary>Whether every server knows the current address of every other.</summary>
    public bool IsComplete => cluster.Servers.All(observer => cluster.Servers.All(s => GetAddress(observer, s.Id) == s.Address));

    private void LearnLater(SimServer observer, SimServer subject, ulong delayMax)
    {
        (int, int) lives = (observer.Life, subject.Life);
        cluster.Time.After(TimeSpan.FromMilliseconds(random.Below(delayMax)), () =>
        {
            if (lives == (observer.Life, subject.Life)) _known[(observer, subject.Id)] = subject.Address;
        });
    }
}
