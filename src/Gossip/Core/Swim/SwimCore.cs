using Consul.Fast.Gossip.Core.Broadcasts;
using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

/// <summary>
/// Membership and failure detection (SWIM with Lifeguard). Alive, suspect and dead messages are handled in the Alive and Accusation partial
/// files, failure detection in Probe and Challenge, dissemination in Gossip, and full state sync in PushPull.
/// </summary>
internal sealed partial class SwimCore
{
    /// <summary>The local node always occupies the first slot of the member table.</summary>
    public const int SelfSlot = 0;

    private const byte HelperNackVersion = 4;
    private const byte StreamPingVersion = 3;
    private const byte ChecksumVersion = 5;
    private const byte RelayVersion = 5;
    private readonly CoreContext _context;
    private readonly Outbox _outbox;
    private readonly ISwimUpper _upper;
    private readonly MemberTable _members;
    private readonly SuspicionPool _suspicions = new();
    private readonly AddressClaims _claims = new();
    private readonly TcpOnlyProbes _tcpOnly;
    private Awareness _awareness;
    private uint _incarnation;
    private uint _seqNo;
    private bool _isLeaving;

    public SwimCore(CoreContext context, Outbox outbox, ISwimUpper upper)
    {
        _context = context;
        _outbox = outbox;
        _upper = upper;
        _members = context.Members;
        _tcpOnly = new TcpOnlyProbes(context.Swim.ProbeInterval);
        _awareness = new Awareness(context.Swim.AwarenessMax);
    }

    /// <summary>0 is healthy; see <see cref="Awareness"/>.</summary>
    public int HealthScore => _awareness.Score;

    public uint Incarnation => _incarnation;

    public bool IsLeaving => _isLeaving;

    /// <summary>
    /// Whether the pool knows this node's name at another address, according to the latest alive message, push/pull or ping for the name.
    /// </summary>
    public bool IsNameTaken { get; private set; }

    public int SuspicionCount => _suspicions.Count;

    private GossipAddress OwnAddress => _context.Settings.Address;

    /// <summary>Adds the local node and starts the periodic timers.</summary>
    public void Start()
    {
        Announce(_context.Settings.Meta, default);
        StartTimers();
    }

    /// <summary>Starts from a complete member table with the local node in slot 0.</summary>
    public void StartFrom(MemberTable view)
    {
        _members.TakeOver(view);
        _incarnation = _members[SelfSlot].Incarnation;
        _context.Random.Shuffle(_members.List);
        StartTimers();
    }

    /// <summary>Broadcasts new tags with a new incarnation number.</summary>
    public void Announce(ReadOnlyMemory<byte> meta, Notice notice)
    {
        _incarnation = Next(_incarnation);
        OnAlive(new Alive(_incarnation, _context.Name, OwnAddress, meta, _context.Settings.Vsn), isOwn: true, notice);
    }

    /// <summary>Broadcasts that this node is leaving. The notice fires once the message has reached its retransmit limit.</summary>
    public void Leave()
    {
        _isLeaving = true;
        OnDead(new Dead(_members[SelfSlot].Incarnation, _context.Name, _context.Name));
    }

    /// <summary>Returns true if any other node is alive or suspect.</summary>
    public bool AnyOtherAlive()
    {
        foreach (int slot in _members.List)
        {
            if (slot != SelfSlot && !_members[slot].IsDeadOrLeft) return true;
        }

        return false;
    }

    /// <summary>Counts the alive and suspect nodes, including the local node.</summary>
    public int CountAlive()
    {
        int alive = 0;
        foreach (int slot in _members.List)
        {
            if (!_members[slot].IsDeadOrLeft) alive++;
        }

        return alive;
    }

    /// <summary>Picks random members that can relay a query response.</summary>
    public int PickHelpers(Span<int> picks) => PickRandom(picks, default(CanRelay));

    /// <summary>Saturates, because old updates would override new ones after a wrap.</summary>
    private static uint Next(uint number) => number == uint.MaxValue ? number : number + 1;

    private void StartTimers()
    {
        _probeNext = _context.Now + _context.Random.Below(_context.Swim.ProbeInterval);
        PlanProbe();
        if (_context.Swim.PushPullInterval <= TimeSpan.Zero) return;
        TimeSpan interval = Formulas.PushPullInterval(_context.Swim.PushPullInterval, _members.ListCount);
        _context.Timers.Add(_context.Now + _context.Random.Below(_context.Swim.PushPullInterval) + interval, TimerKind.PushPull);
    }

    /// <summary>
    /// Picks up to <paramref name="picks"/>.Length distinct nodes that pass the filter, using at most 3n random draws. This finds nearly
    /// all candidates in a small pool and finishes quickly in a large one.
    /// </summary>
    private int PickRandom<TFilter>(Span<int> picks, TFilter filter)
        where TFilter : struct, INodeFilter
    {
        Span<int> list = _members.List;
        int count = 0;
        for (int i = 0; i < 3 * list.Length && count < picks.Length; i++)
        {
            int slot = list[_context.Random.Below(list.Length)];
            if (slot == SelfSlot || picks[..count].Contains(slot) || !filter.Accepts(_members[slot])) continue;
            picks[count++] = slot;
        }

        return count;
    }

    private interface INodeFilter
    {
        bool Accepts(in MemberSlot member);
    }

    private readonly struct OnlyAlive : INodeFilter
    {
        public bool Accepts(in MemberSlot member) => member.State == NodeState.Alive;
    }

    /// <summary>Checks the memberlist protocol version, even though Serf is the layer that relays.</summary>
    private readonly struct CanRelay : INodeFilter
    {
        public bool Accepts(in MemberSlot member) => member.Status == StatusByte.Alive && member.Identity.Vsn.PMax >= RelayVersion;
    }
}
