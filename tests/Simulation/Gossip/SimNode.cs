using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Core.Serf;
using Consul.Fast.Gossip.Wire;

namespace Consul.Fast.Simulation.Tests.Gossip;

/// <summary>A simulated member: a real gossip core, driven as in production, on a machine that can pause and crash.</summary>
internal sealed class SimNode(SimPool pool, int index) : IGossipOutput
{
    /// <summary>The number of packets the OS buffers for a process that is not reading.</summary>
    private const int BacklogMax = 2048;

    private readonly Queue<SimPacket> _backlog = new();
    private readonly Queue<SimPacket> _held = new();
    private PacketHead _head;
    private int _moves;
    private TimeSpan _wakeAt = TimeSpan.MaxValue;
    private List<StreamRequest>? _streams;

    public int Index => index;

    public byte[] Name { get; set; } = SimPool.GetName(index);

    /// <summary>The options for the node's next start.</summary>
    public SwimOptions Swim { get; set; } = pool.Swim;

    public GossipAddress Address { get; private set; } = SimPool.GetAddress(index);

    public GossipCore? Core { get; private set; }

    /// <summary>Incremented on each start and crash, so that work begun before a restart is discarded.</summary>
    public int Life { get; private set; }

    public bool IsPaused { get; private set; }

    /// <summary>Whether inbound and outbound packets are held while timers keep running, as in a starved process.</summary>
    public bool IsHeld { get; private set; }

    public bool IsUp => Core is not null;

    public bool IsRunning => Core is not null && !IsPaused;

    /// <summary>Whether the node is running, reading packets and joined to the pool.</summary>
    public bool IsResponsive => IsRunning && !IsHeld && HasJoined && Core!.State == PoolState.Alive;

    /// <summary>The time the node was last started, paused or kept from reading.</summary>
    public TimeSpan DisturbedAt { get; private set; }

    /// <summary>Whether a join has succeeded since the last start.</summary>
    public bool HasJoined { get; private set; }

    /// <summary>The node's current encoded tags.</summary>
    public byte[] Meta { get; set; } = SimPool.DefaultMeta;

    /// <summary>The Lamport clocks at the last crash, as a Serf snapshot would have persisted them.</summary>
    public LamportTimes Snapshot { get; private set; }

    /// <summary>The result of this node's last key operation.</summary>
    public KeyCollection? Keys { get; private set; }

    public GossipCore Create(LamportTimes clocks)
    {
        Life++;
        DisturbedAt = pool.Now;
        IsPaused = false;
        IsHeld = false;
        HasJoined = false;
        _wakeAt = TimeSpan.MaxValue;
        GossipCoreSettings settings = new(
            Swim, pool.Serf, Name, Address, Meta, VersionVector.Consul, SimPool.Port, pool.Random.NextUInt64(), clocks);
        return Core = new GossipCore(settings, GossipCodec.Instance, pool.Policy, this);
    }

    public void Start(LamportTimes clocks = default)
    {
        Create(clocks);
        Step((core, now) => core.Start(now));
    }

    /// <summary>Assigns the node a new address for its next start.</summary>
    public void Move()
    {
        if (IsUp) throw new InvalidOperationException("A node moves while it is down.");
        Address = SimPool.GetAddress(index, ++_moves);
    }

    public void Crash()
    {
        if (Core is null) return;
        Snapshot = Core.Clocks;
        Core = null;
        Life++;
        DropBacklog();
    }

    public void Pause()
    {
        if (IsRunning) IsPaused = true;
    }

    /// <summary>Resumes a paused node. Randomly processes either queued packets or expired timers first.</summary>
    public void Resume()
    {
        if (!IsPaused) return;
        IsPaused = false;
        DisturbedAt = pool.Now;
        if (Core is null) return;
        bool timersFirst = pool.Random.Below(2) == 0;
        if (timersFirst)
        {
            Core.Tick(pool.Now);
            pool.Observer.AfterEvent(this);
        }

        if (!IsHeld) ReadBacklog();
        Core.Tick(pool.Now);
        AfterStep();
        pool.Observer.AfterEvent(this);
    }

    public void Hold()
    {
        if (IsUp) IsHeld = true;
    }

    /// <summary>Releases the held packets. Randomly processes either outbound or inbound packets first.</summary>
    public void Release()
    {
        if (!IsHeld) return;
        IsHeld = false;
        DisturbedAt = pool.Now;
        bool outFirst = pool.Random.Below(2) == 0;
        if (outFirst) SendHeld();
        if (IsRunning)
        {
            ReadBacklog();
            AfterStep();
        }

        SendHeld();
    }

    public void Step(Action<GossipCore, TimeSpan> input)
    {
        if (Core is null || IsPaused) return;
        input(Core, pool.Now);
        AfterStep();
        pool.Observer.AfterEvent(this);
    }

    public void Fail(int life, long token)
    {
        if (life == Life) Step((core, now) => core.OnPushPullFailed(now, token));
    }

    public void OnPacket(SimPacket packet)
    {
        if (Core is null)
        {
            pool.Network.Return(packet);
        }
        else if (!IsPaused && !IsHeld)
        {
            Receive(packet);
            AfterStep();
        }
        else if (_backlog.Count < BacklogMax)
        {
            _backlog.Enqueue(packet);
        }
        else
        {
            pool.Network.Return(packet);
        }
    }

    public void OnWake(TimeSpan at)
    {
        if (at != _wakeAt) return;
        _wakeAt = TimeSpan.MaxValue;
        if (Core is null || IsPaused) return;
        Core.Tick(pool.Now);
        if (Core.NextDeadline <= pool.Now) throw new InvariantException($"node {index} left work undone at {pool.Now}");
        AfterStep();
    }

    public void AfterStep()
    {
        if (_streams is { Count: > 0 })
        {
            foreach (StreamRequest request in _streams) pool.Network.Open(this, request);
            _streams.Clear();
        }

        if (Core?.NextDeadline is not { } next || next >= _wakeAt || _wakeAt == pool.Now) return;
        // A confirmation can move a suspicion deadline into the past.
        _wakeAt = next < pool.Now ? pool.Now : next;
        pool.Events.Add(_wakeAt, SimEventKind.Wake, index, null);
    }

    public void BeginPacket(in PacketHead head)
    {
        _head = head;
        pool.Wire.Packets.Begin();
    }

    public void Add(in Ping message) => pool.Wire.Packets.Add(message);

    public void Add(in IndirectPing message) => pool.Wire.Packets.Add(message);

    public void Add(in AckResp message) => pool.Wire.Packets.Add(message);

    public void Add(in NackResp message) => pool.Wire.Packets.Add(message);

    public void Add(in Suspect message) => pool.Wire.Packets.Add(message);

    public void Add(in Alive message) => pool.Wire.Packets.Add(message);

    public void Add(in Dead message) => pool.Wire.Packets.Add(message);

    public void AddUser(ReadOnlyMemory<byte> message) => pool.Wire.Packets.AddUser(message.Span);

    public void EndPacket()
    {
        if (!pool.Wire.Packets.TryEnd(_head.HasChecksum, out ReadOnlyMemory<byte> datagram)) throw new InvariantException($"node {index} built a packet that cannot be sent");
        SimPacket packet = pool.Network.Rent();
        packet.Sender = index;
        packet.From = Address;
        packet.Target = pool.IsInUse(_head.Target) ? SimPool.IndexOf(_head.Target) : SimPacket.NoNode;
        packet.Fill(datagram.Span);
        if (!IsHeld) pool.Network.Send(packet);
        else _held.Enqueue(packet);
    }

    public void OpenStream(in StreamRequest request) => (_streams ??= []).Add(request);

    public void Member(in MemberNotice notice) => pool.Observer.OnMember(this, notice);

    public void UserEvent(in SerfUserEvent message) => pool.Observer.OnUserEvent(this, message);

    public void Query(in IncomingQuery query)
    {
        QueryId id = query.Id;
        int life = Life;
        pool.After(TimeSpan.Zero, () =>
        {
            if (life == Life) Step((core, now) => core.Respond(now, id, Name));
        });
    }

    public void KeyQuery(in IncomingKeyQuery query)
    {
        QueryId id = query.Id;
        pool.After(TimeSpan.Zero, () => Step((core, now) => core.RespondKey(now, id, new SerfKeyResponse { Result = true })));
    }

    public void QueryAck(QueryId id, ReadOnlyMemory<byte> from)
    {
    }

    public void QueryResponded(QueryId id, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> payload) => pool.Observer.OnResponse(this);

    public void QueryDone(QueryId id)
    {
    }

    public void KeysCollected(long token, KeyCollection result) => Keys = result;

    public void Completed(in Completion completion)
    {
        if (completion is { Command: CommandKind.Join, Succeeded: true }) HasJoined = true;
    }

    public void Warn(in Warning warning) => pool.Observer.OnWarning(this, warning);

    public void NameConflictLost()
    {
    }

    public override string ToString() => Core is null ? $"{index}: down" : $"{index}: {Core.State}{(IsPaused ? " paused" : "")}";

    private void Receive(SimPacket packet)
    {
        pool.Wire.Deliver(Core!, pool.Now, packet);
        pool.Network.Return(packet);
    }

    private void ReadBacklog()
    {
        while (_backlog.TryDequeue(out SimPacket? waiting))
        {
            Receive(waiting);
            pool.Observer.AfterEvent(this);
        }
    }

    private void SendHeld()
    {
        while (_held.TryDequeue(out SimPacket? waiting)) pool.Network.Send(waiting);
    }

    private void DropBacklog()
    {
        while (_backlog.TryDequeue(out SimPacket? waiting)) pool.Network.Return(waiting);
        while (_held.TryDequeue(out SimPacket? waiting)) pool.Network.Return(waiting);
    }
}
