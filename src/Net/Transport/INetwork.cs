using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Datagrams;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Transport;

/// <summary>The network between agents, which carries gossip, Raft and RPCs. Tests replace it to run whole clusters in memory.</summary>
public interface INetwork
{
    /// <summary>The clock for timeouts on this network, and for the arrival times of its datagrams.</summary>
    TimeProvider Time { get; }

    /// <exception cref="SocketException">The address is in use or not local.</exception>
    ITcpListener Listen(EndPoint endPoint);

    /// <param name="source">The source address; null lets the OS choose.</param>
    /// <exception cref="IOException">The source address cannot be bound.</exception>
    /// <exception cref="SocketException">Connecting failed.</exception>
    ValueTask<ITcpSocket> ConnectAsync(IPEndPoint endPoint, IPAddress? source, CancellationToken cancellation);

    /// <inheritdoc cref="DatagramEndpoint.Bind"/>
    IDatagramEndpoint BindUdp(DatagramOptions options, ILogger logger);
}

/// <summary>A listening socket.</summary>
public interface ITcpListener : IDisposable
{
    IPEndPoint LocalEndPoint { get; }

    ValueTask<ITcpSocket> AcceptAsync(CancellationToken cancellation);
}

/// <summary>A connected socket. Disposing it closes the connection gracefully.</summary>
public interface ITcpSocket : IDisposable
{
    INetwork Network { get; }

    IPEndPoint LocalEndPoint { get; }

    IPEndPoint RemoteEndPoint { get; }

    /// <summary>The OS socket, for options and non-blocking reads; null on an in-memory network.</summary>
    Socket? Native { get; }

    /// <summary>Returns a stream that owns this socket. Call at most once.</summary>
    /// <param name="forTls">Whether TLS runs on the stream, which needs the exact zero-byte reads of <see cref="SocketStream"/>.</param>
    Stream OpenStream(bool forTls = false);

    /// <inheritdoc cref="Socket.ReceiveAsync(Memory{byte}, SocketFlags, CancellationToken)"/>
    ValueTask<int> ReceiveAsync(Memory<byte> buffer, SocketFlags flags);

    /// <inheritdoc cref="Socket.Shutdown"/>
    void Shutdown(SocketShutdown how);

    /// <summary>Discards unsent data, ends pending reads and writes, and sends a reset. Thread safe.</summary>
    void Abort();
}
