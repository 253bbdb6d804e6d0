using System.Net;
using System.Net.Sockets;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Gossip.Wire.Streams;

namespace Consul.Fast.Perf.Gossip.Members;

/// <summary>The TCP side of the simulated members: push/pulls in both directions, and the fallback of a probe. Thread safe.</summary>
internal sealed class MemberStreams(MemberRecords records, MemberPackets packets, WireSettings wire)
{
    public async Task ListenAsync(IPEndPoint address)
    {
        using var listener = new TcpListener(address);
        listener.Start();
        while (true) _ = ServeAsync(await listener.AcceptTcpClientAsync());
    }

    /// <summary>Joins an agent as a new member, and returns the size of the reply.</summary>
    /// <param name="readsMembers">Whether to decode the reply, and learn of the real agents in it.</param>
    public async Task<long> JoinAsync(IPEndPoint agent, PushNodeState member, bool readsMembers)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(agent);
        using GossipCipher cipher = new(wire.Keyring!);
        PushPullState own = new(IsJoin: true, new[] { member }, HasUserState: false, default);
        await client.GetStream().WriteAsync(new StreamMessageWriter(wire, cipher).Write(own, isReply: false));
        using var reader = new StreamMessageReader(wire, cipher, isReply: true);
        long bytes = await ReadAsync(client.GetStream(), readsMembers ? reader : null);
        if (reader.Status == StreamStatus.Complete) Merge(reader);
        return bytes;
    }

    /// <summary>Reads until the message is complete, or without a reader until the end of the stream. Returns the bytes read.</summary>
    private static async Task<long> ReadAsync(NetworkStream stream, StreamMessageReader? reader)
    {
        byte[] buffer = new byte[64 * 1024];
        long total = 0;
        while (await stream.ReadAsync(buffer) is > 0 and int count)
        {
            total += count;
            if (reader is not null && reader.Append(buffer.AsSpan(0, count)) != StreamStatus.NeedMore) break;
        }

        return total;
    }

    private async Task ServeAsync(TcpClient client)
    {
        try
        {
            using GossipCipher cipher = new(wire.Keyring!);
            using var reader = new StreamMessageReader(wire, cipher, isReply: false);
            await ReadAsync(client.GetStream(), reader);
            if (reader.Status == StreamStatus.Complete) await client.GetStream().WriteAsync(Reply(reader, new(wire, cipher)));
        }
        catch (IOException ex)
        {
            await Console.Error.WriteLineAsync($"an agent closed a stream: {ex.Message}");
        }
        finally
        {
            client.Dispose();
        }
    }

    private ReadOnlyMemory<byte> Reply(StreamMessageReader request, StreamMessageWriter writer)
    {
        if (request.Type == MessageType.PushPull)
        {
            // A restarted agent must see its earlier record.
            PushNodeState[] before = records.All;
            return writer.Write(new PushPullState(Merge(request), before, HasUserState: false, default), isReply: true);
        }

        return SwimDecoder.TryDecode(request.Message, out Ping ping) && records.Find(ping.Node)?.State == NodeState.Alive
            ? writer.Write(new AckResp(ping.SeqNo, default)) : default;
    }

    /// <returns>The state's join flag.</returns>
    private bool Merge(StreamMessageReader reader)
    {
        if (!PushPullDecoder.TryDecode(reader.Message, new DecodeScratch(), out PushPullState state)) throw new IOException("invalid state");
        foreach (PushNodeState node in state.Nodes.Span)
        {
            Alive alive = MemberRecords.ToAlive(node);
            if (node.State == NodeState.Alive && records.TryUpdate(alive)) packets.Broadcast(packet => packet.Add(alive));
        }

        return state.IsJoin;
    }
}
