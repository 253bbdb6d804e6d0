using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Broadcasts;

/// <summary>
/// Holds the four broadcast queues and packs their messages into packets. A packet is filled from the membership queue first, then from the
/// intent, query and event queues.
/// </summary>
internal sealed class Outbox(CoreContext context)
{
    /// <summary>The type byte and count byte of a compound message.</summary>
    private const int CompoundHeader = 2;

    /// <summary>The length prefix of each part of a compound message.</summary>
    private const int PartOverhead = 2;

    /// <summary>A Serf message also needs the type byte of a user message.</summary>
    private const int UserPartOverhead = PartOverhead + 1;

    private readonly TakenBroadcasts _taken = new();
    private readonly Queue<Notice> _notices = new();
    private readonly TimeSpan _gossipPhase = context.Random.Below(context.Swim.GossipInterval);
    private bool _isGossipPlanned;

    /// <summary>The bytes that the driver adds to each packet for the label and encryption.</summary>
    public int PacketOverhead { get; set; }

    public BroadcastQueue Membership { get; } = new();

    public BroadcastQueue Intents { get; } = new();

    public BroadcastQueue Queries { get; } = new();

    public BroadcastQueue Events { get; } = new();

    /// <summary>The number of Serf members, which scales the retransmit limit of the Serf queues.</summary>
    public int MemberCount { get; set; }

    public bool IsEmpty => Membership.Count + Intents.Count + Queries.Count + Events.Count == 0;

    /// <summary>Dequeues the notification for a finished broadcast that a sender is waiting for.</summary>
    public bool TryTakeNotice(out Notice notice) => _notices.TryDequeue(out notice);

    /// <summary>Queues a message about a node, invalidating any earlier message about the same node.</summary>
    public void Announce(BroadcastKind kind, int slot, uint incarnation, byte[] from, Notice notice = default, bool urgent = false)
    {
        ref MemberSlot member = ref context.Members[slot];
        Cancel(slot);
        Broadcast broadcast = context.Broadcasts.Rent();
        broadcast.Kind = kind;
        broadcast.Subject = member.Identity;
        broadcast.Slot = slot;
        broadcast.Incarnation = incarnation;
        broadcast.From = from;
        broadcast.Notice = notice;
        broadcast.IsUrgent = urgent;
        broadcast.Size = GetSize(broadcast);
        member.Broadcast = broadcast.Handle;
        Membership.Add(broadcast);
        PlanGossip();
    }

    /// <summary>Queues a Serf message. The queue takes ownership of the bytes.</summary>
    public void Announce(BroadcastQueue queue, byte[] message, Notice notice = default)
    {
        Broadcast broadcast = context.Broadcasts.Rent();
        broadcast.Kind = BroadcastKind.User;
        broadcast.Bytes = message;
        broadcast.Size = message.Length;
        broadcast.Notice = notice;
        queue.Add(broadcast);
        PlanGossip();
    }

    /// <summary>Drops the queued message about a node, if there is one.</summary>
    public void Cancel(int slot)
    {
        int handle = context.Members[slot].Broadcast;
        if (handle != MemberSlot.None) Drop(context.Broadcasts[handle]);
    }

    /// <summary>
    /// Detaches a node's queued broadcast from its slot, as when the failure detector removes the node. The broadcast is still sent, but
    /// can no longer be invalidated.
    /// </summary>
    public void Detach(int slot)
    {
        ref int handle = ref context.Members[slot].Broadcast;
        if (handle == MemberSlot.None) return;
        context.Broadcasts[handle].Slot = MemberSlot.None;
        handle = MemberSlot.None;
    }

    /// <summary>Drops broadcasts until the queue is within the limit. Returns false if nothing was dropped.</summary>
    public bool Prune(BroadcastQueue queue, int limit)
    {
        bool any = false;
        while (queue.Count > limit && queue.TakeLeastUseful() is { } broadcast)
        {
            any = true;
            Finish(broadcast);
        }

        return any;
    }

    /// <summary>
    /// Selects as many broadcasts as fit alongside a message of the given size. Pass zero for a packet of only broadcasts.
    /// </summary>
    /// <returns>True if any were selected, in which case the caller must call <see cref="AddTaken"/> and <see cref="Settle"/>.</returns>
    public bool Take(int messageSize)
    {
        _taken.Clear();
        if (IsEmpty) return false;
        int available = context.Swim.PacketBytesMax - CompoundHeader - PacketOverhead - messageSize;
        available = Membership.Take(available, PartOverhead, _taken);
        available = Intents.Take(available, UserPartOverhead, _taken);
        available = Queries.Take(available, UserPartOverhead, _taken);
        Events.Take(available, UserPartOverhead, _taken);
        return _taken.Count > 0;
    }

    /// <summary>Whether the selected broadcasts include a refutation by this node.</summary>
    public bool TookRefutation => _taken.Count > 0 && _taken[0].IsUrgent;

    /// <summary>Adds the selected broadcasts to the open packet.</summary>
    public void AddTaken()
    {
        for (int i = 0; i < _taken.Count; i++)
        {
            Broadcast broadcast = _taken[i];
            switch (broadcast.Kind)
            {
                case BroadcastKind.Alive:
                    context.Output.Add(broadcast.Subject!.ToAlive(broadcast.Incarnation));
                    break;
                case BroadcastKind.Suspect:
                    context.Output.Add(new Suspect(broadcast.Incarnation, broadcast.Subject!.Name, broadcast.From));
                    break;
                case BroadcastKind.Dead:
                    context.Output.Add(new Dead(broadcast.Incarnation, broadcast.Subject!.Name, broadcast.From));
                    break;
                default:
                    context.Output.AddUser(broadcast.Bytes);
                    break;
            }
        }
    }

    /// <summary>Counts the transmissions, and finishes the broadcasts that have reached the retransmit limit.</summary>
    public void Settle()
    {
        int membershipLimit = Formulas.RetransmitLimit(context.Swim.RetransmitMult, context.Members.ListCount);
        int serfLimit = Formulas.RetransmitLimit(context.Swim.RetransmitMult, MemberCount);
        for (int i = 0; i < _taken.Count; i++)
        {
            Broadcast broadcast = _taken[i];
            int limit = broadcast.Kind == BroadcastKind.User ? serfLimit : membershipLimit;
            if (!broadcast.Queue.TryPutBack(broadcast, limit)) Finish(broadcast);
        }

        _taken.Clear();
    }

    /// <summary>Ends the gossip round. The next round is scheduled only if there are broadcasts and members to send them to.</summary>
    public void OnGossipDone()
    {
        _isGossipPlanned = false;
        if (!IsEmpty) PlanGossip();
    }

    /// <summary>
    /// Schedules the next gossip round on demand, so that an idle node has no timer. Rounds are aligned to the gossip interval with a
    /// random per-node phase, so that nodes do not synchronize.
    /// </summary>
    private void PlanGossip()
    {
        if (_isGossipPlanned || context.Swim.GossipNodes == 0 || context.Members.ListCount < 2) return;
        _isGossipPlanned = true;
        long interval = context.Swim.GossipInterval.Ticks;
        long rounds = (context.Now - _gossipPhase).Ticks / interval;
        TimeSpan next = _gossipPhase + TimeSpan.FromTicks((Math.Max(rounds, -1) + 1) * interval);
        context.Timers.Add(next, TimerKind.GossipTick);
    }

    private void Drop(Broadcast broadcast)
    {
        broadcast.Queue.Remove(broadcast);
        Finish(broadcast);
    }

    private void Finish(Broadcast broadcast)
    {
        if (broadcast.Notice.Kind != NoticeKind.None) _notices.Enqueue(broadcast.Notice);
        if (broadcast.Slot != MemberSlot.None) context.Members[broadcast.Slot].Broadcast = MemberSlot.None;
        context.Broadcasts.Return(broadcast);
    }

    private int GetSize(Broadcast broadcast) => broadcast.Kind switch
    {
        BroadcastKind.Alive => context.Codec.Size(broadcast.Subject!.ToAlive(broadcast.Incarnation)),
        BroadcastKind.Suspect => context.Codec.Size(new Suspect(broadcast.Incarnation, broadcast.Subject!.Name, broadcast.From)),
        _ => context.Codec.Size(new Dead(broadcast.Incarnation, broadcast.Subject!.Name, broadcast.From)),
    };
}
