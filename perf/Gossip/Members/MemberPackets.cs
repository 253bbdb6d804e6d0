using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Packets;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Perf.Gossip.Members;

/// <summary>
/// The UDP side of the simulated members. They acknowledge probes, refute suspicions, and pass each new broadcast of a real agent on to
/// all real agents, which would rarely pick each other in a large pool. Thread safe.
/// </summary>
internal sealed class MemberPackets : IDisposable
{
    /// <summary>How many alive messages fit into a packet of 1,400 bytes.</summary>
    public const int MessagesPerPacket = 4;

    private readonly Socket _socket;
    private readonly MemberRecords _records;
    private readonly WireSettings _wire;
    private readonly GossipCipher _sendCipher;
    private readonly PacketWriter _writer;
    private readonly ConcurrentDictionary<uint, TaskCompletionSource> _pings = new();
    private readonly HashSet<string> _relayed = new(StringComparer.Ordinal);
    private uint _seqNo;

    public MemberPackets(IPEndPoint address, MemberRecords records, WireSettings wire)
    {
        (_records, _wire) = (records, wire);
        _socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { ReceiveBufferSize = 4 << 20 };
        _socket.Bind(address);
        _sendCipher = new GossipCipher(wire.Keyring!);
        _writer = new PacketWriter(wire, _sendCipher);
        new Thread(Receive) { IsBackground = true, Name = "simulated members" }.Start();
    }

    /// <summary>Sends one packet to every real agent.</summary>
    public void Broadcast(Action<PacketWriter> fill)
    {
        foreach (PushNodeState agent in _records.Agents) Send(agent.Addr, fill);
    }

    /// <summary>Returns whether a real agent acknowledges a ping in time.</summary>
    public async Task<bool> PingAsync(PushNodeState agent, TimeSpan timeout)
    {
        uint seqNo = Interlocked.Increment(ref _seqNo);
        Task acknowledged = _pings.GetOrAdd(seqNo, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        Send(agent.Addr, packet => packet.Add(new Ping(seqNo, agent.Name, default, default)));
        await acknowledged.EndsWithinAsync(timeout, TimeProvider.System);
        _pings.TryRemove(seqNo, out _);
        return acknowledged.IsCompleted;
    }

    public void Dispose()
    {
        _socket.Dispose();
        _sendCipher.Dispose();
    }

    private void Send(GossipAddress target, Action<PacketWriter> fill)
    {
        lock (_writer)
        {
            _writer.Begin();
            fill(_writer);
            if (!_writer.TryEnd(checksum: true, out ReadOnlyMemory<byte> datagram)) throw new InvalidOperationException("Packet too large.");
            _socket.SendTo(datagram.Span, AddressConversion.ToShownEndPoint(target));
        }
    }

    private void Receive()
    {
        using var cipher = new GossipCipher(_wire.Keyring!);
        var reader = new PacketReader(_wire, cipher);
        byte[] buffer = new byte[WireLimits.DatagramBytesMax];
        EndPoint sender = new IPEndPoint(IPAddress.Any, 0);
        while (true)
        {
            if (reader.Open(buffer.AsMemory(0, _socket.ReceiveFrom(buffer, ref sender))) != PacketStatus.Open) continue;
            while (reader.TryNext(out PacketMessage message)) Handle(message, AddressConversion.From((IPEndPoint)sender));
        }
    }

    private void Handle(PacketMessage message, GossipAddress sender)
    {
        switch (message.Type)
        {
            case MessageType.Ping when SwimDecoder.TryDecode(message.Bytes, out Ping ping):
                if (_records.Find(ping.Node)?.State == NodeState.Alive) Send(sender, packet => packet.Add(new AckResp(ping.SeqNo, default)));
                break;
            case MessageType.IndirectPing when SwimDecoder.TryDecode(message.Bytes, out IndirectPing request):
                _ = ProbeForAsync(sender, request.SeqNo, _records.Find(request.Node));
                break;
            case MessageType.AckResp when SwimDecoder.TryDecode(message.Bytes, out AckResp ack):
                _pings.GetValueOrDefault(ack.SeqNo)?.TrySetResult();
                break;
            case MessageType.Alive when SwimDecoder.TryDecode(message.Bytes, out Alive alive):
                if (_records.TryUpdate(alive)) Broadcast(packet => packet.Add(alive));
                break;
            case MessageType.Suspect when SwimDecoder.TryDecode(message.Bytes, out Suspect suspect):
                OnSuspect(suspect, message.Bytes);
                break;
            case MessageType.User:
                if (IsNew(message.Bytes)) Broadcast(packet => packet.AddUser(message.Bytes.Span[1..]));
                break;
        }
    }

    private void OnSuspect(Suspect suspect, ReadOnlyMemory<byte> bytes)
    {
        if (_records.Find(suspect.Node) is not { State: NodeState.Alive } node || suspect.Incarnation < node.Incarnation) return;
        if (_records.IsSimulated(node))
            Broadcast(packet => packet.Add(MemberRecords.ToAlive(_records.Put(node with { Incarnation = suspect.Incarnation + 1 }))));
        else if (IsNew(bytes)) Broadcast(packet => packet.Add(suspect));
    }

    private bool IsNew(ReadOnlyMemory<byte> message) => _relayed.Add(Convert.ToBase64String(message.Span));

    private async Task ProbeForAsync(GossipAddress requester, uint seqNo, PushNodeState? target)
    {
        bool isAlive = target is { State: not NodeState.Dead } node
            && (_records.IsSimulated(node) || await PingAsync(node, TimeSpan.FromMilliseconds(400)));
        if (isAlive) Send(requester, packet => packet.Add(new AckResp(seqNo, default)));
        else Send(requester, packet => packet.Add(new NackResp(seqNo)));
    }
}
