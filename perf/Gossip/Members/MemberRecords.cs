using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Wire;

namespace Consul.Fast.Perf.Gossip.Members;

/// <summary>The view of the pool that all simulated members share, including the real agents. Thread safe.</summary>
/// <param name="address">The address of all simulated members.</param>
internal sealed class MemberRecords(GossipAddress address)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, PushNodeState> _records = new(StringComparer.Ordinal);
    private readonly HashSet<string> _agents = new(StringComparer.Ordinal);

    public PushNodeState[] All
    {
        get
        {
            lock (_gate) return [.. _records.Values];
        }
    }

    /// <summary>The real agents that have not been declared dead.</summary>
    public PushNodeState[] Agents
    {
        get
        {
            lock (_gate) return [.. _agents.Select(name => _records[name]).Where(static agent => agent.State != NodeState.Dead)];
        }
    }

    public static Alive ToAlive(in PushNodeState node) => new(node.Incarnation, node.Name, node.Addr, node.Meta, node.Vsn);

    public PushNodeState? Find(ReadOnlyMemory<byte> name)
    {
        lock (_gate) return _records.TryGetValue(Encoding.UTF8.GetString(name.Span), out PushNodeState node) ? node : null;
    }

    public bool IsSimulated(in PushNodeState node) => node.Addr.IsSameEndPoint(address);

    /// <summary>Starts a simulated member, or changes its certificate tag. It has the tags of a client agent from <c>init</c>.</summary>
    public PushNodeState Announce(int number)
    {
        var id = new Guid(SHA256.HashData(BitConverter.GetBytes(number)).AsSpan(0, 16)).ToString();
        byte[] name = Encoding.UTF8.GetBytes($"simulated-{id[..8]}-{number}");
        long due = DateTimeOffset.UtcNow.AddDays(100).ToUnixTimeSeconds() + Random.Shared.Next(1_000_000);
        Dictionary<string, string> tags = new(StringComparer.Ordinal)
        {
            ["acls"] = "1",
            ["build"] = "1.10.12:",
            ["cert"] = $"{due + 9_000_000:x},7f000000,0123abcd,{due:x}",
            ["consul_fast"] = "0.2.0",
            ["dc"] = "dc1",
            ["id"] = id,
            ["role"] = "node",
            ["segment"] = "",
            ["vsn"] = "2",
            ["vsn_max"] = "3",
            ["vsn_min"] = "2",
        };
        if (!TagCodec.TryEncode(tags, out byte[] meta)) throw new InvalidOperationException("The tags are too long.");
        return Put(new PushNodeState(name, address, meta, (Find(name)?.Incarnation ?? 0) + 1, NodeState.Alive, VersionVector.Consul));
    }

    public PushNodeState Put(PushNodeState node)
    {
        string name = Encoding.UTF8.GetString(node.Name.Span);
        lock (_gate)
        {
            if (!IsSimulated(node)) _agents.Add(name);
            return _records[name] = node;
        }
    }

    /// <summary>Records a real agent's alive message. Returns false if it is outdated, or about a simulated member.</summary>
    public bool TryUpdate(in Alive alive)
    {
        if (alive.Addr.IsSameEndPoint(address) || Find(alive.Node)?.Incarnation >= alive.Incarnation) return false;
        Put(new PushNodeState(alive.Node.ToArray(), alive.Addr, alive.Meta.ToArray(), alive.Incarnation, NodeState.Alive, alive.Vsn));
        return true;
    }
}
