using Consul.Fast.Gossip.Core;

namespace Consul.Fast.Simulation.Tests.Gossip;

/// <summary>
/// The simulated network for packets and streams. Drops, delays, duplicates and reorders packets, and cuts links in one direction.
/// </summary>
internal sealed class SimNetwork(SimPool pool)
{
    /// <summary>Stream exchanges take a few round trips.</summary>
    private const int StreamTrips = 4;

    private static readonly TimeSpan StreamTimeout = TimeSpan.FromSeconds(10);
    private readonly Stack<SimPacket> _free = new();
    private HashSet<(int From, int To)>? _cut;

    public TimeSpan DelayMin { get; set; } = TimeSpan.FromMilliseconds(0.2);

    /// <summary>The maximum packet delay. Delays are random, so packets are reordered.</summary>
    public TimeSpan DelayMax { get; set; } = TimeSpan.FromMilliseconds(1);

    /// <summary>The packet loss rate, per thousand.</summary>
    public int LossPerMille { get; set; }

    public int DuplicatePerMille { get; set; }

    /// <summary>The rate of packets delayed by an extra 250 ms, per thousand.</summary>
    public int SlowPerMille { get; set; }

    public long PacketsSent { get; private set; }

    /// <summary>Total datagram payload bytes.</summary>
    public long BytesSent { get; private set; }

    /// <summary>Total stream payload bytes, in both directions.</summary>
    public long StreamBytes { get; private set; }

    public void CountStream(long bytes) => StreamBytes += bytes;

    public void Heal()
    {
        (LossPerMille, DuplicatePerMille, SlowPerMille) = (0, 0, 0);
        Uncut();
    }

    public void Cut(int from, int to)
    {
        (_cut ??= []).Add((from, to));
        pool.Disturb();
    }

    public void Uncut()
    {
        if (_cut is null) return;
        _cut = null;
        pool.Disturb();
    }

    public SimPacket Rent() => _free.TryPop(out SimPacket? packet) ? packet : new SimPacket();

    /// <summary>Releases one copy of a packet. The packet is reused after its last copy is released.</summary>
    public void Return(SimPacket packet)
    {
        if (--packet.Copies > 0) return;
        _free.Push(packet);
    }

    public void Send(SimPacket packet)
    {
        PacketsSent++;
        BytesSent += packet.Length;
        int copies = Chance(DuplicatePerMille) ? 2 : 1;
        packet.Copies = copies;
        for (int i = 0; i < copies; i++)
        {
            if (packet.Target == SimPacket.NoNode || Chance(LossPerMille) || !IsOpen(packet.Sender, packet.Target)) Return(packet);
            else pool.Events.Add(pool.Now + Delay(), SimEventKind.Packet, packet.Target, packet);
        }
    }

    public void Open(SimNode opener, in StreamRequest request)
    {
        int target = SimPool.IndexOf(request.Target);
        int life = opener.Life;
        StreamRequest retained = request;
        if (!pool.IsInUse(request.Target))
        {
            pool.After(StreamTimeout, () => opener.Fail(life, retained.Token));
            return;
        }

        TimeSpan delay = TimeSpan.Zero;
        for (int i = 0; i < StreamTrips; i++) delay += Delay();
        if (retained.Kind == StreamKind.Ping)
        {
            uint seqNo = retained.Ping.SeqNo;
            long bytes = pool.Wire.GetSize(retained.Ping);
            pool.After(delay, () =>
            {
                if (opener.Life != life || !IsConnected(opener.Index, target)) return;
                CountStream(bytes);
                opener.Step((core, now) => core.OnStreamPingAck(now, seqNo));
            });
            return;
        }

        pool.After(delay, () =>
        {
            if (opener.Life != life) return;
            if (IsConnected(opener.Index, target)) pool.Exchange(opener, pool.Nodes[target], retained);
            else pool.After(StreamTimeout, () => opener.Fail(life, retained.Token));
        });
    }

    private bool IsConnected(int a, int b) =>
        b < pool.Nodes.Length && IsResponsive(a) && IsResponsive(b) && IsOpen(a, b) && IsOpen(b, a);

    private bool IsResponsive(int node) => pool.Nodes[node] is { IsRunning: true, IsHeld: false };

    private bool IsOpen(int from, int to) => _cut is null || !_cut.Contains((from, to));

    private bool Chance(int perMille) => perMille > 0 && pool.Random.Below(1000) < perMille;

    private TimeSpan Delay()
    {
        TimeSpan delay = DelayMin + pool.Random.Below(DelayMax - DelayMin);
        return Chance(SlowPerMille) ? delay + TimeSpan.FromMilliseconds(250) : delay;
    }
}
