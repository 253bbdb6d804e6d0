using System.Net;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Connects the hosts of a cluster in memory, with seeded delays and packet loss, and with partitions. Thread safe.</summary>
internal sealed class MemoryNetwork(TimeProvider time, int seed)
{
    private const int ServerPort = 8300;

    private readonly Random _random = new(seed);
    private readonly Dictionary<IPAddress, MemoryHost> _hosts = [];
    private readonly List<HashSet<IPAddress>> _partitions = [];
    private readonly HashSet<(IPAddress From, IPAddress To)> _cutLinks = [];
    private readonly HashSet<IPAddress> _withoutRpcs = [];
    private readonly Dictionary<IPAddress, long> _rpcBytes = [];

    /// <summary>The links that have undelivered segments.</summary>
    private readonly HashSet<Link> _waiting = [];

    /// <summary>The probability that a datagram is lost.</summary>
    public double LossRate { get; set; }

    /// <summary>The longest one-way delay between two hosts. Each segment and datagram draws its own.</summary>
    public TimeSpan MaxDelay { get; set; }

    /// <summary>Guards the state of the network and of all its hosts and sockets. No continuation runs while it is held.</summary>
    internal Lock Gate { get; } = new();

    /// <summary>Cuts these agents off from all others. Datagrams are dropped, and connections stall until <see cref="Heal"/>.</summary>
    public void Partition(params IEnumerable<ClusterAgent> side)
    {
        lock (Gate) _partitions.Add([.. side.Select(static agent => agent.Address)]);
    }

    /// <summary>Like <see cref="Partition"/>, but only between two agents.</summary>
    public void CutLink(ClusterAgent one, ClusterAgent other)
    {
        lock (Gate) _cutLinks.UnionWith([(one.Address, other.Address), (other.Address, one.Address)]);
    }

    /// <summary>Resets an agent's connections to the servers' RPC ports, and rejects new ones until <see cref="Heal"/>.</summary>
    public void RejectRpcs(ClusterAgent agent)
    {
        lock (Gate)
        {
            _withoutRpcs.Add(agent.Address);
            MemorySocket[] sockets = [.. _hosts.Values.SelectMany(static host => host.Sockets)];
            foreach (MemorySocket socket in sockets.Where(each => IsRejected(each.RemoteEndPoint.Address, each.LocalEndPoint))) socket.Abort();
        }
    }

    public void Heal()
    {
        lock (Gate)
        {
            _partitions.Clear();
            _cutLinks.Clear();
            _withoutRpcs.Clear();
        }

        DeliverWaiting();
    }

    /// <summary>Returns the bytes that the servers' RPC ports have sent to an agent.</summary>
    public long GetRpcBytesTo(ClusterAgent agent)
    {
        lock (Gate) return _rpcBytes.GetValueOrDefault(agent.Address);
    }

    /// <summary>Requires <see cref="Gate"/>.</summary>
    internal void CountSegment(IPEndPoint from, IPAddress to, int bytes)
    {
        if (from.Port == ServerPort) _rpcBytes[to] = _rpcBytes.GetValueOrDefault(to) + bytes;
    }

    /// <summary>Adds a host, which replaces the earlier one with that address.</summary>
    internal MemoryHost AddHost(IPAddress address, TimeProvider hostTime)
    {
        lock (Gate) return _hosts[address] = new MemoryHost(this, address, hostTime);
    }

    /// <summary>Requires <see cref="Gate"/>.</summary>
    internal bool IsRejected(IPAddress from, IPEndPoint to) => to.Port == ServerPort && _withoutRpcs.Contains(from);

    internal MemoryHost? FindHost(IPAddress address) => _hosts.GetValueOrDefault(address);

    internal void DeliverWaiting()
    {
        lock (Gate)
        {
            foreach (Link link in _waiting.ToArray()) Deliver(link);
        }
    }

    /// <summary>Runs an action at the link's receiver after all earlier ones, under <see cref="Gate"/>. Nothing is lost.</summary>
    internal void Send(Link link, Action arrive)
    {
        TimeSpan delay = DrawDelay(link.From, link.To);
        link.Segments.Enqueue((time.GetUtcNow() + delay, arrive));
        if (delay > TimeSpan.Zero) RunAfter(delay, () => Deliver(link));
        else Deliver(link);
    }

    /// <summary>Runs an action at the receiver, under <see cref="Gate"/>, unless the datagram is lost.</summary>
    internal void SendDatagram(IPAddress from, IPAddress to, Action arrive)
    {
        if (IsPartitioned(from, to) || _random.NextDouble() < LossRate) return;
        Send(new Link(from, to), arrive);
    }

    private void Deliver(Link link)
    {
        bool isBlocked = IsPartitioned(link.From, link.To) || FindHost(link.To) is { IsPaused: true };
        while (!isBlocked && link.Segments.TryPeek(out (DateTimeOffset Due, Action Arrive) next) && next.Due <= time.GetUtcNow())
            link.Segments.Dequeue().Arrive();
        if (link.Segments.Count > 0) _waiting.Add(link);
        else _waiting.Remove(link);
    }

    private bool IsPartitioned(IPAddress from, IPAddress to) =>
        _cutLinks.Contains((from, to)) || _partitions.Exists(side => side.Contains(from) != side.Contains(to));

    private TimeSpan DrawDelay(IPAddress from, IPAddress to) => from.Equals(to) ? TimeSpan.Zero : MaxDelay * _random.NextDouble();

    private void RunAfter(TimeSpan delay, Action action) => time.CreateTimer(
        _ =>
        {
            lock (Gate) action();
        },
        null, delay, Timeout.InfiniteTimeSpan);
}

/// <summary>One direction of a connection, with the segments that are in flight.</summary>
internal sealed class Link(IPAddress from, IPAddress to)
{
    public IPAddress From => from;

    public IPAddress To => to;

    public Queue<(DateTimeOffset Due, Action Arrive)> Segments { get; } = new();
}
