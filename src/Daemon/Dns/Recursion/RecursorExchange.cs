using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns.Recursion;

/// <summary>Sends one query to a recursor over a dedicated socket, so that the source port is unpredictable.</summary>
internal static class RecursorExchange
{
    private const int LengthBytes = 2;

    /// <summary>No server sends larger datagrams, regardless of the payload size that the client advertises.</summary>
    private const int DatagramBytesMax = 8192;

    /// <summary>Sends the query over UDP and waits for the response, ignoring unrelated datagrams.</summary>
    /// <exception cref="SocketException">The server cannot be reached.</exception>
    /// <exception cref="OperationCanceledException">The timeout expired.</exception>
    public static async ValueTask<byte[]> DatagramAsync(
        IPEndPoint server, ReadOnlyMemory<byte> message, TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        using var socket = new Socket(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(server, limit.Token);
        await socket.SendAsync(message, SocketFlags.None, limit.Token);
        byte[] response = new byte[GetBufferSize(message.Span)];
        while (true)
        {
            int length = await socket.ReceiveAsync(response, SocketFlags.None, limit.Token);
            if (IsResponse(response.AsSpan(0, length), message.Span)) return response[..length];
        }
    }

    /// <summary>
    /// Sends the query over TCP and waits for the response. The timeout applies separately to connecting, sending and receiving.
    /// </summary>
    /// <exception cref="IOException">The server closed the connection, or its response does not match the query.</exception>
    public static async ValueTask<byte[]> StreamAsync(
        IPEndPoint server, ReadOnlyMemory<byte> message, TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(server, limit.Token);
        limit.CancelAfter(timeout);
        byte[] framed = new byte[LengthBytes + message.Length];
        BinaryPrimitives.WriteUInt16BigEndian(framed, (ushort)message.Length);
        message.CopyTo(framed.AsMemory(LengthBytes));
        for (int sent = 0; sent < framed.Length;) sent += await socket.SendAsync(framed.AsMemory(sent), SocketFlags.None, limit.Token);
        limit.CancelAfter(timeout);
        await ReadAsync(socket, framed.AsMemory(0, LengthBytes), limit.Token);
        byte[] response = new byte[BinaryPrimitives.ReadUInt16BigEndian(framed)];
        await ReadAsync(socket, response, limit.Token);
        return IsResponse(response, message.Span) ? response : throw new IOException("the response does not match the query");
    }

    private static async ValueTask ReadAsync(Socket socket, Memory<byte> target, CancellationToken cancellation)
    {
        while (target.Length > 0)
        {
            int count = await socket.ReceiveAsync(target, SocketFlags.None, cancellation);
            if (count == 0) throw new IOException("EOF");
            target = target[count..];
        }
    }

    private static int GetBufferSize(ReadOnlySpan<byte> message)
    {
        DnsQuery.TryRead(message, out DnsQuery query);
        return Math.Clamp((int)query.Edns.PayloadSize, Responder.PlainBytesMax, DatagramBytesMax);
    }

    private static bool IsResponse(ReadOnlySpan<byte> reply, ReadOnlySpan<byte> message) =>
        DnsQuery.TryRead(message, out DnsQuery query) == QueryStatus.Valid && ReplyReader.IsResponseTo(reply, query);
}
