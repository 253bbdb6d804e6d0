using System.Net;
using System.Runtime.InteropServices;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Connects the hosts of a cluster in memory, with seeded delays and packet loss, and with partitions. Thread safe.</summary>
internal sealed class MemoryNetwork(TimeProvider time, int seed)
{
    private const int ServerPort = 8300, SlowSegmentBytes = 4096;

    private static readonly TimeSpan s_retransmissionTimeout = TimeSpan.FromMilliseconds(200);

    private readonly Random _random = new(seed);
    private readonly Dictionary<IPAddress, MemoryHost> _hosts = [];
    private readonly List<HashSet<IPAddress>> _partitions = [];
    private readonly HashSet<(IPAddress From, IPAddress To)> _cutLinks = [];
    private readonly HashSet<IPAddress> _withoutRpcs = [];
    private readonly Dictionary<IPAddress, long> _rpcBytes = [];
    private readonly Dictionary<(IPAddress From, IPAddress To), long> _requestBytes = [];
    private readonly Dictionary<IPAddress, int> _bytesPerSecond = [], _packetBytesMax = [];

    /// <summary>The links that have undelivered segments.</summary>
    private readonly HashSet<Link> _waiting = [];

    /// <summary>The probability that a datagram is lost.</summary>
    public double LossRate { get; set; }

    /// <summary>The longest one-way delay between two hosts. Each segment and datagram draws its own.</summary>
    public TimeSpan MaxDelay { get; set; }

    /// <summary>The probability that a TCP segment between two hosts is lost, so that it arrives only after a retransmission.</summary>
    public double SegmentLossRate { get; set; }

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

    /// <summary>Limits the rate at which each of an agent's connections sends, until <see cref="Heal"/>.</summary>
    public void LimitUplink(ClusterAgent agent, int bytesPerSecond)
    {
        lock (Gate) _bytesPerSecond[agent.Address] = bytesPerSecond;
    }

    /// <summary>Stalls each connection on which an agent sends a larger segment, until <see cref="Heal"/>.</summary>
    public void LimitPacketSize(ClusterAgent agent, int bytes)
    {
        lock (Gate) _packetBytesMax[agent.Address] = bytes;
    }

    public bool IsPartitioned(ClusterAgent one, ClusterAgent other)
    {
        lock (Gate) return IsPartitioned(one.Address, other.Address);
    }

    public void Heal()
    {
        lock (Gate)
        {
            _partitions.Clear();
            _cutLinks.Clear();
            _withoutRpcs.Clear();
            _bytesPerSecond.Clear();
            _packetBytesMax.Clear();
        }

        DeliverWaiting();
    }

    /// <summary>Returns the bytes that the servers' RPC ports have sent to an agent.</summary>
    public long GetRpcBytesTo(ClusterAgent agent)
    {
        lock (Gate) return _rpcBytes.GetValueOrDefault(agent.Address);
    }

    /// <summary>Returns the bytes that an agent has sent to a server's RPC port.</summary>
    public long GetRequestBytes(ClusterAgent agent, ClusterAgent server)
    {
        lock (Gate) return _requestBytes.GetValueOrDefault((agent.Address, server.Address));
    }

    /// <summary>Requires <see cref="Gate"/>.</summary>
    internal void CountSegment(IPEndPoint from, IPEndPoint to, int bytes)
    {
        if (from.Port == ServerPort) _rpcBytes[to.Address] = _rpcBytes.GetValueOrDefault(to.Address) + bytes;
        if (to.Port == ServerPort) CollectionsMarshal.GetValueRefOrAddDefault(_requestBytes, (from.Address, to.Address), out _) += bytes;
    }

    /// <summary>Splits data for a slow link, on which it arrives gradually. Requires <see cref="Gate"/>.</summary>
    internal IEnumerable<byte[]> Split(Link link, byte[] data) => FindRate(link) is null ? [data] : data.Chunk(SlowSegmentBytes);

    /// <summary>Returns whether only a paused process keeps data from arriving. Its kernel would acknowledge it.</summary>
    internal bool IsOnlyPaused(Link link) => FindHost(link.To) is { IsPaused: true } && !IsPartitioned(link.From, link.To);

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
    internal void Send(Link link, Action arrive, int bytes = 0)
    {
        DateTimeOffset now = time.GetUtcNow();
        TimeSpan delay = DrawDelay(link.From, link.To);
        if (SegmentLossRate > 0 && bytes > 0 && !link.From.Equals(link.To) && _random.NextDouble() < SegmentLossRate)
            delay += s_retransmissionTimeout;
        if (FindRate(link) is { } rate)
        {
            link.BusyUntil = (link.BusyUntil > now ? link.BusyUntil : now) + TimeSpan.FromSeconds(bytes / (double)rate);
            delay += link.BusyUntil - now;
        }

        link.Segments.Enqueue(new Segment(now + delay, bytes, arrive));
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
        int bytesMax = link.From.Equals(link.To) ? int.MaxValue : _packetBytesMax.GetValueOrDefault(link.From, int.MaxValue);
        while (!isBlocked && link.Segments.TryPeek(out Segment next) && next.Due <= time.GetUtcNow() && next.Bytes <= bytesMax)
            link.Segments.Dequeue().Arrive();
        if (link.Segments.Count > 0) _waiting.Add(link);
        else _waiting.Remove(link);
    }

    private int? FindRate(Link link) => !link.From.Equals(link.To) && _bytesPerSecond.TryGetValue(link.From, out int rate) ? rate : null;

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

    public Queue<Segment> Segments { get; } = new();

    /// <summary>When a slow link will have sent its segments.</summary>
    public DateTimeOffset BusyUntil { get; set; }
}

internal readonly record struct Segment(DateTimeOffset Due, int Bytes, Action Arrive);
