using Consul.Fast.Gossip.Core.Broadcasts;
using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Core.Serf;
using Consul.Fast.Gossip.Core.Swim;

namespace Consul.Fast.Gossip.Core;

/// <summary>
/// One member of a gossip pool as a pure state machine. Its inputs are the methods that take the current monotonic time, and its effects
/// are pushed to an <see cref="IGossipOutput"/> while an input runs. Not thread safe. Deterministic for a given seed.
/// </summary>
/// <remarks>
/// <para>The driver runs a single loop that:</para>
/// <list type="number">
/// <item>calls <see cref="Start"/> once;</item>
/// <item>decodes each datagram and stream message and calls the input for its type, acks first. User messages are dispatched by
/// their Serf type and passed with their raw bytes, because they are rebroadcast unchanged;</item>
/// <item>calls <see cref="Tick"/> when <see cref="NextDeadline"/> is reached. Calling it early or late is harmless;</item>
/// <item>performs the pushed effects, in <see cref="Urgency"/> order if not all packets can be sent immediately.</item>
/// </list>
/// <para>Memory passed to an input is borrowed for the duration of the call.</para>
/// </remarks>
internal sealed partial class GossipCore
{
    private readonly CoreContext _context;
    private readonly Outbox _outbox;
    private readonly SwimCore _swim;
    private readonly SerfCore _serf;

    public GossipCore(GossipCoreSettings settings, IGossipCodec codec, IPoolPolicy policy, IGossipOutput output)
    {
        settings.Swim.Validate();
        settings.Serf.Validate();
        _context = new CoreContext(settings, codec, policy, output);
        _outbox = new Outbox(_context);
        _serf = new SerfCore(_context, _outbox);
        _swim = new SwimCore(_context, _outbox, _serf);
        _serf.Swim = _swim;
    }

    /// <summary>The time at which <see cref="Tick"/> next has work to do, or null before the core is started.</summary>
    public TimeSpan? NextDeadline => _context.Timers.Next;

    /// <summary>
    /// The bytes that the driver adds to each packet: the label, and the encryption overhead if outgoing packets are encrypted.
    /// </summary>
    public int PacketOverhead
    {
        get => _outbox.PacketOverhead;
        set => _outbox.PacketOverhead = value;
    }

    public PoolState State => _serf.State;

    /// <summary>The Lifeguard health score, where 0 is healthy.</summary>
    public int HealthScore => _swim.HealthScore;

    public uint Incarnation => _swim.Incarnation;

    /// <summary>The last Lamport times seen, for the snapshot.</summary>
    public LamportTimes Clocks => _serf.Clocks;

    /// <summary>The number of members in any status.</summary>
    public int MemberCount => _outbox.MemberCount;

    public int FailedCount => _serf.FailedCount;

    public int LeftCount => _serf.LeftCount;

    public int SuspicionCount => _swim.SuspicionCount;

    public (int Membership, int Intents, int Queries, int Events) QueueLengths =>
        (_outbox.Membership.Count, _outbox.Intents.Count, _outbox.Queries.Count, _outbox.Events.Count);

    /// <summary>The local node's network coordinate.</summary>
    public ref readonly VivaldiCoordinate OwnCoordinate => ref _serf.Vivaldi.Own;

    public int CoordinateResets => _serf.Vivaldi.Resets;

    /// <summary>The member table. Callers must not modify it.</summary>
    public MemberTable Members => _context.Members;

    /// <summary>Returns a member's slot, or a negative value if no member has this name.</summary>
    public int FindMember(ReadOnlySpan<byte> name)
    {
        int slot = _context.Members.Find(name);
        return slot != MemberSlot.None && _context.Members[slot].Status != StatusByte.None ? slot : MemberSlot.None;
    }

    /// <summary>Gets a member's last known coordinate. Returns false if the member was never measured.</summary>
    public bool TryGetCoordinate(int slot, out VivaldiCoordinate coordinate) => _serf.TryGetCoordinate(slot, out coordinate);

    /// <inheritdoc cref="SwimCore.FindUdpUnreachable"/>
    public IEnumerable<byte[]> FindUdpUnreachable(TimeSpan now) => _swim.FindUdpUnreachable(now);

    public void Start(TimeSpan now)
    {
        _context.Now = now;
        _swim.Start();
        _serf.Start();
        Finish();
    }

    /// <summary>
    /// Starts as a member of an already converged pool. <paramref name="view"/> holds all members, with this node in slot 0, and is
    /// emptied. Intended for large simulations, where joining thousands of nodes one by one takes too long.
    /// </summary>
    public void StartFrom(TimeSpan now, MemberTable view)
    {
        _context.Now = now;
        _swim.StartFrom(view);
        _serf.AdoptMembers();
        _serf.Start();
    }

    /// <summary>Runs the timers that are due.</summary>
    public void Tick(TimeSpan now)
    {
        Enter(now);
        while (_context.Timers.TryTake(_context.Now, out TimerKind kind, out int argument)) Run(kind, argument);
        Finish();
    }

    private void Run(TimerKind kind, int argument)
    {
        switch (kind)
        {
            case TimerKind.ProbeStage:
                _swim.OnProbeStage();
                break;
            case TimerKind.RelayedPing:
                _swim.OnRelayedPingTimeout();
                break;
            case TimerKind.Suspicion:
                _swim.OnSuspicionTimer(argument);
                break;
            case TimerKind.ProbeTick:
                _swim.OnProbeTick();
                break;
            case TimerKind.GossipTick:
                _swim.OnGossipTick();
                break;
            case TimerKind.PushPull:
                _swim.OnPushPullTick();
                break;
            case TimerKind.Rejoin:
                _swim.OnRejoinTick();
                break;
            case TimerKind.Broadcast:
                _serf.OnWaitTimeout();
                break;
            case TimerKind.Query:
                _serf.OnQueryTimeout();
                break;
            case TimerKind.Reap:
                _serf.OnReapTick();
                break;
            case TimerKind.Reconnect:
                _serf.OnReconnectTick();
                break;
            case TimerKind.QueueCheck:
                _serf.OnQueueCheck();
                break;
            case TimerKind.Prune:
                _serf.OnPruneTimeout();
                break;
        }
    }

    private void Enter(TimeSpan now)
    {
        if (now > _context.Now) _context.Now = now;
    }

    /// <summary>Notifies the senders of finished broadcasts. Handling a notice may finish further broadcasts.</summary>
    private void Finish()
    {
        while (_outbox.TryTakeNotice(out Notice notice)) _serf.OnNotice(notice);
    }
}
