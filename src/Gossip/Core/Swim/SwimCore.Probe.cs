using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

internal sealed partial class SwimCore
{
    private const int HelpersMax = 16;
    private Probe _probe;
    private TimeSpan _probeNext;
    private bool _isProbePlanned;
    private int _probeCursor;

    /// <summary>
    /// Starts the next probe. Ticks are skipped while a probe is in flight, so a node with degraded local health probes less often.
    /// </summary>
    public void OnProbeTick()
    {
        _isProbePlanned = false;
        PlanProbe();
        if (_probe.Stage == ProbeStage.Idle && TryNextTarget(out int slot)) StartProbe(slot);
    }

    /// <summary>
    /// Schedules the next probe tick at a fixed interval with a per-node phase. No timer is set while there are no other members, but the
    /// phase is preserved.
    /// </summary>
    private void PlanProbe()
    {
        if (_isProbePlanned || _members.ListCount < 2) return;
        _isProbePlanned = true;
        long interval = _context.Swim.ProbeInterval.Ticks;
        if (_context.Now >= _probeNext) _probeNext += TimeSpan.FromTicks((((_context.Now - _probeNext).Ticks / interval) + 1) * interval);
        _context.Timers.Add(_probeNext, TimerKind.ProbeTick);
    }

    public void OnProbeStage()
    {
        _probe.Timer = TimerHeap.None;
        if (_probe.Stage == ProbeStage.Direct) SendIndirectPings();
        else if (_probe.Stage == ProbeStage.Indirect) Conclude();
    }

    /// <param name="receivedAt">Arrival time of the datagram, used to measure the RTT.</param>
    public void OnAckResp(in AckResp ack, TimeSpan receivedAt)
    {
        _lastHeardAt = _context.Now;
        bool isCurrent = _probe.Stage != ProbeStage.Idle && ack.SeqNo == _probe.SeqNo;
        _tcpOnly.OnUdpAck(ack.SeqNo, isCurrent ? _probe.Name : null);
        if (!isCurrent)
        {
            if (_relayed.Count > 0) OnRelayedAck(ack.SeqNo);
            OnChallengeAck(ack.SeqNo);
            return;
        }

        bool isDirect = _probe.Stage == ProbeStage.Direct;
        int slot = _probe.Slot;
        bool isThere = IsTargetThere();
        EndProbe(-1);
        if (isDirect && isThere) _upper.OnPingCompleted(slot, receivedAt - _probe.SentAt, ack.Payload);
    }

    public void OnNackResp(in NackResp nack)
    {
        _lastHeardAt = _context.Now;
        if (_probe.Stage == ProbeStage.Idle || nack.SeqNo != _probe.SeqNo) return;
        _probe.NacksReceived = Math.Min(_probe.NacksReceived + 1, _probe.NacksExpected);
    }

    /// <summary>Records that the target acked the TCP fallback ping with the expected sequence number.</summary>
    public void OnStreamPingAck(uint seqNo)
    {
        if (_probe.Stage == ProbeStage.Indirect && seqNo == _probe.SeqNo) _probe.HasStreamAck = true;
        else OnChallengeAck(seqNo);
    }

    /// <summary>Returns the names of the live members that persistently ack probes over TCP but not over UDP.</summary>
    public IEnumerable<byte[]> FindUdpUnreachable(TimeSpan now) => _tcpOnly.FindBlocked(now)
        .Where(name => _members.Find(name) is var slot and not MemberSlot.None && !_members[slot].IsDeadOrLeft);

    /// <summary>Handles a failure to send the ping of the current probe.</summary>
    /// <param name="isLocalError">True if the error is local. It says nothing about the target, so the probe ends without a result.</param>
    public void OnPingNotSent(uint seqNo, bool isLocalError)
    {
        if (_probe.Stage != ProbeStage.Direct || seqNo != _probe.SeqNo) return;
        if (isLocalError)
        {
            EndProbe(0);
            return;
        }

        _context.Timers.Remove(ref _probe.Timer);
        SendIndirectPings();
    }

    private bool TryNextTarget(out int slot)
    {
        // Probe nodes with a pending address change first: the new address is accepted only once the old one stops responding.
        while (_claims.TryCheck(out ReadOnlyMemory<byte> name))
        {
            slot = _members.Find(name.Span);
            if (slot != MemberSlot.None && _members[slot] is { IsListed: true, State: NodeState.Alive }) return true;
        }

        // A wrap-around counts as an entry, so the search terminates when there is no member to probe.
        for (int considered = 0; considered < _members.ListCount; considered++)
        {
            if (_probeCursor >= _members.ListCount)
            {
                BeginRound();
                continue;
            }

            slot = _members.List[_probeCursor++];
            if (slot != SelfSlot && !_members[slot].IsDeadOrLeft) return true;
        }

        slot = MemberSlot.None;
        return false;
    }

    /// <summary>Reaps nodes that have been dead for too long and shuffles the rest.</summary>
    private void BeginRound()
    {
        Span<int> list = _members.List;
        int retained = 0;
        for (int i = 0; i < list.Length; i++)
        {
            int slot = list[i];
            ref MemberSlot member = ref _members[slot];
            bool isOld = member.IsDeadOrLeft && _context.Now - member.Since > _context.Swim.GossipToTheDeadTime;
            if (!isOld || slot == SelfSlot)
            {
                list[retained++] = slot;
                continue;
            }

            member.IsListed = false;
            _outbox.Detach(slot);
            if (member.Status == StatusByte.None) _members.Remove(slot);
        }

        _members.TrimList(retained);
        _context.Random.Shuffle(_members.List);
        _probeCursor = 0;
    }

    private void StartProbe(int slot)
    {
        ref MemberSlot member = ref _members[slot];
        TimeSpan span = _awareness.Scale(_context.Swim.ProbeInterval);
        if (_awareness.Score > 0) _context.Output.Record(GossipMetric.DegradedProbe);
        TimeSpan direct = _context.Swim.ProbeTimeout < span ? _context.Swim.ProbeTimeout : span;
        _probe = new Probe
        {
            Stage = ProbeStage.Direct,
            SeqNo = ++_seqNo,
            Slot = slot,
            Name = member.Identity.Name,
            Incarnation = member.Incarnation,
            SentAt = _context.Now,
            DirectUntil = _context.Now + direct,
            Deadline = _context.Now + span,
        };
        _probe.Timer = _context.Timers.Add(_probe.DirectUntil, TimerKind.ProbeStage);
        Ping ping = PingTo(member.Identity, _probe.SeqNo);
        bool report = member.State != NodeState.Alive && _context.Swim.NotifySuspects;
        if (report) SendPingToSuspect(member, ping);
        else SendPing(member.Identity, ping);
    }

    private Ping PingTo(NodeIdentity target, uint seqNo) => new(seqNo, target.Name, OwnAddress, _context.Name);

    private void SendPing(NodeIdentity target, in Ping ping)
    {
        bool hasPiggyback = !_outbox.IsEmpty && _outbox.Take(_context.Codec.Size(ping));
        Urgency urgency = hasPiggyback && _outbox.TookRefutation ? Urgency.Refutation : Urgency.Probe;
        _context.Output.BeginPacket(new PacketHead(target.Address, target.Name, urgency, HasChecksum: false));
        _context.Output.Add(ping);
        EndPacket(hasPiggyback);
    }

    /// <summary>Piggybacks the suspect message on the ping so that the target can refute it immediately.</summary>
    private void SendPingToSuspect(in MemberSlot member, in Ping ping)
    {
        NodeIdentity target = member.Identity;
        bool hasChecksum = target.Vsn.PMax >= ChecksumVersion;
        _context.Output.BeginPacket(new PacketHead(target.Address, target.Name, Urgency.Probe, hasChecksum));
        _context.Output.Add(ping);
        _context.Output.Add(new Suspect(member.Incarnation, target.Name, _context.Name));
        _context.Output.EndPacket();
    }

    private void EndPacket(bool hasPiggyback)
    {
        if (hasPiggyback) _outbox.AddTaken();
        _context.Output.EndPacket();
        if (hasPiggyback) _outbox.Settle();
    }

    private void SendIndirectPings()
    {
        _probe.Stage = ProbeStage.Indirect;
        _probe.Timer = _context.Timers.Add(_probe.Deadline, TimerKind.ProbeStage);
        if (!IsTargetThere()) return;
        NodeIdentity target = _members[_probe.Slot].Identity;
        Span<int> picks = stackalloc int[Math.Min(HelpersMax, _context.Swim.IndirectChecks)];
        int count = PickRandom(picks, new HelperFor(target));
        foreach (int slot in picks[..count])
        {
            NodeIdentity helper = _members[slot].Identity;
            bool nack = helper.Vsn.PMax >= HelperNackVersion;
            if (nack) _probe.NacksExpected++;
            _context.Output.BeginPacket(new PacketHead(helper.Address, helper.Name, Urgency.Probe, HasChecksum: false));
            _context.Output.Add(new IndirectPing(_probe.SeqNo, target.Address, target.Name, nack, OwnAddress, _context.Name));
            _context.Output.EndPacket();
        }

        if (!_context.Swim.StreamPings || target.Vsn.PMax < StreamPingVersion) return;
        OpenStreamPing(target, PingTo(target, _probe.SeqNo), _probe.Deadline);
    }

    /// <summary>Ends a probe that received neither a direct nor an indirect ack in time.</summary>
    private void Conclude()
    {
        bool isThere = IsTargetThere();
        GossipAddress address = isThere ? _members[_probe.Slot].Identity.Address : default;
        if (_probe.HasStreamAck)
        {
            EndProbe(-1);
            _tcpOnly.Add(_probe.Name, _probe.SeqNo, _context.Now);
            _context.Warn(WarningKind.DatagramsLost, _probe.Name, address);
            return;
        }

        // Healthy helpers send an ack or a nack, so missing nacks point to a local problem rather than to the target. A target with a
        // pending address change is expected not to respond.
        int healthDelta = _probe.NacksExpected > 0 ? _probe.NacksExpected - _probe.NacksReceived : 1;
        EndProbe(_claims.Has(_probe.Name) ? 0 : healthDelta);
        _context.Warn(WarningKind.ProbeFailed, _probe.Name, address);
        OnSuspect(new Suspect(_probe.Incarnation, _probe.Name, _context.Name));
    }

    private void EndProbe(int healthDelta)
    {
        _probe.Stage = ProbeStage.Idle;
        _context.Timers.Remove(ref _probe.Timer);
        _awareness.Apply(healthDelta);
        _context.Output.Record(GossipMetric.ProbeTime, (_context.Now - _probe.SentAt).TotalMilliseconds);
    }

    private bool IsTargetThere() => ReferenceEquals(_members[_probe.Slot].Identity?.Name, _probe.Name);

    private readonly struct HelperFor(NodeIdentity target) : INodeFilter
    {
        public bool Accepts(in MemberSlot member) =>
            member.State == NodeState.Alive && !ReferenceEquals(member.Identity.Name, target.Name);
    }
}
