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

    /// <summary>Connects a socket that waits on a poller from the start. A network without OS sockets ignores the poller.</summary>
    ValueTask<ITcpSocket> ConnectAsync(IPEndPoint endPoint, IPAddress? source, SocketPoller? poller, CancellationToken cancellation) =>
        ConnectAsync(endPoint, source, cancellation);

    /// <inheritdoc cref="DatagramEndpoint.Bind"/>
    IDatagramEndpoint BindUdp(DatagramOptions options, ILogger logger);
}

/// <summary>A listening socket.</summary>
public interface ITcpListener : IDisposable
{
    IPEndPoint LocalEndPoint { get; }

    ValueTask<ITcpSocket> AcceptAsync(CancellationToken cancellation);

    /// <inheritdoc cref="ITcpSocket.UsePoller"/>
    void UsePoller(SocketPoller? poller)
    {
    }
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

    /// <summary>
    /// Makes later operations wait on a poller and resume on its thread, instead of on the runtime's socket threads, which all clients
    /// share. No operation may be pending. Has no effect on a network without OS sockets.
    /// </summary>
    /// <param name="poller">Null to return to the runtime's socket threads.</param>
    /// <exception cref="IOException">The OS cannot watch any more sockets.</exception>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    void UsePoller(SocketPoller? poller)
    {
    }

    /// <inheritdoc cref="Socket.ReceiveAsync(Memory{byte}, SocketFlags, CancellationToken)"/>
    ValueTask<int> ReceiveAsync(Memory<byte> buffer, SocketFlags flags);

    /// <summary>Returns the default value once the socket is closed. Thread safe.</summary>
    SendProgress GetSendProgress();

    /// <inheritdoc cref="Socket.Shutdown"/>
    void Shutdown(SocketShutdown how);

    /// <summary>Discards unsent data, ends pending reads and writes, and sends a reset. Thread safe.</summary>
    void Abort();
}
