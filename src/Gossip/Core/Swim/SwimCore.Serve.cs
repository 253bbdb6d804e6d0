using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

internal sealed partial class SwimCore
{
    private readonly RelayedPings _relayed = new();

    /// <summary>Returns true if the name is empty or the local node's. UDP and TCP pings for any other name are not acked.</summary>
    public bool IsMeant(ReadOnlyMemory<byte> node) => node.Length == 0 || _context.IsMyName(node);

    /// <param name="from">Source address of the datagram.</param>
    public void OnPing(in Ping ping, GossipAddress from)
    {
        if (!IsMeant(ping.Node)) return;
        if (!ping.Node.IsEmpty) IsNameTaken = false;
        AckResp ack = new(ping.SeqNo, _upper.AckPayload);
        bool hasPiggyback = !_outbox.IsEmpty && _outbox.Take(_context.Codec.Size(ack));
        _context.Output.BeginPacket(AddressReply(ping.Source, from, ping.SourceNode));
        _context.Output.Add(ack);
        EndPacket(hasPiggyback);
    }

    public void OnIndirectPing(in IndirectPing request, GossipAddress from)
    {
        GossipAddress target = request.Target.Port == 0 ? request.Target.WithPort(_context.Settings.BindPort) : request.Target;
        if (target.IsEmpty) return;
        PacketHead requester = AddressReply(request.Source, from, request.SourceNode);
        uint seqNo = ++_seqNo;
        if (_relayed.Count == 0) _context.Timers.Add(_context.Now + _context.Swim.ProbeTimeout, TimerKind.RelayedPing);
        _relayed.Add(new RelayedPing(seqNo, request.SeqNo, requester.Target, request.Nack, _context.Now + _context.Swim.ProbeTimeout));
        Ping ping = new(seqNo, request.Node, OwnAddress, _context.Name);
        bool hasPiggyback = !_outbox.IsEmpty && _outbox.Take(_context.Codec.Size(ping));
        _context.Output.BeginPacket(new PacketHead(target, request.Node, Urgency.ProbeResponse, HasChecksum: false));
        _context.Output.Add(ping);
        EndPacket(hasPiggyback);
    }

    /// <summary>Expires indirect probes that have timed out and sends a nack to the requesters that asked for one.</summary>
    public void OnRelayedPingTimeout()
    {
        while (_relayed.Count > 0 && _relayed.First is var first && (RelayedPings.IsAcked(first) || first.Deadline <= _context.Now))
        {
            _relayed.RemoveFirst();
            if (RelayedPings.IsAcked(first) || !first.Nack) continue;
            _context.Output.BeginPacket(new PacketHead(first.Requester, default, Urgency.ProbeResponse, HasChecksum: false));
            _context.Output.Add(new NackResp(first.RequesterSeqNo));
            _context.Output.EndPacket();
        }

        if (_relayed.Count > 0) _context.Timers.Add(_relayed.First.Deadline, TimerKind.RelayedPing);
    }

    private void OnRelayedAck(uint seqNo)
    {
        if (!_relayed.TryTake(seqNo, out RelayedPing relayed) || relayed.Deadline < _context.Now) return;
        AckResp ack = new(relayed.RequesterSeqNo, default);
        bool hasPiggyback = !_outbox.IsEmpty && _outbox.Take(_context.Codec.Size(ack));
        _context.Output.BeginPacket(new PacketHead(relayed.Requester, default, Urgency.ProbeResponse, HasChecksum: false));
        _context.Output.Add(ack);
        EndPacket(hasPiggyback);
    }

    /// <summary>Addresses a reply to the source given in the message, because the datagram's source address may belong to a NAT.</summary>
    private static PacketHead AddressReply(GossipAddress inside, GossipAddress from, ReadOnlyMemory<byte> node) =>
        new(inside is { IsEmpty: false, Port: > 0 } ? inside : from, node, Urgency.ProbeResponse, HasChecksum: false);
}
