using System.Net.Sockets;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Platform;

/// <summary>The socket operations that differ between platforms.</summary>
internal interface ISocketCalls
{
    /// <summary>Whether <see cref="ISocketEvents"/> reports each arrival once, rather than for as long as data is unread.</summary>
    bool IsEdgeTriggered { get; }

    IDescriptorTable Descriptors { get; }

    /// <param name="eventsMax">Maximum events per wait.</param>
    /// <exception cref="IOException">The process is out of file descriptors.</exception>
    ISocketEvents CreateEvents(int eventsMax);

    /// <summary>Creates the fastest endpoint that the options allow for a bound socket.</summary>
    IDatagramEndpoint CreateEndpoint(Socket socket, DatagramOptions options, ILogger logger);

    /// <summary>Returns the part of the receive buffer that holds data.</summary>
    int GetReceiveBufferSize(Socket socket);

    /// <summary>Limits the unsent bytes that the kernel holds for a TCP socket, where that is possible.</summary>
    void LimitUnsent(Socket socket, int bytes);

    SendProgress GetSendProgress(Socket socket);
}

/// <summary>Reports when data arrives on a set of sockets. Thread safe, but only one thread may wait.</summary>
internal interface ISocketEvents : IDisposable
{
    /// <param name="tag">A nonzero value that is returned with the socket's events.</param>
    /// <exception cref="IOException">The OS cannot watch any more sockets.</exception>
    void Add(Socket socket, ulong tag);

    /// <summary>Adds a socket for reading and writing. Its events are only guaranteed after a <see cref="Request"/>.</summary>
    /// <exception cref="IOException">The OS cannot watch any more sockets.</exception>
    void AddDuplex(Socket socket, ulong tag);

    /// <summary>
    /// Requests an event for a duplex socket after a read or write would have blocked. Any event of the socket ends all its requests.
    /// </summary>
    /// <returns>True if a wait that is in progress must be interrupted for the request to take effect.</returns>
    bool Request(Socket socket, SelectMode direction);

    void Remove(Socket socket);

    /// <summary>Blocks until there are events and returns their count.</summary>
    /// <param name="timeoutMs">-1 for no timeout.</param>
    int Wait(int timeoutMs);

    /// <summary>Returns an event from the last wait. <c>HasEnded</c> means that no more data will arrive.</summary>
    (ulong Tag, bool HasEnded) EventAt(int index);

    /// <summary>Interrupts a wait with an event whose tag is 0.</summary>
    void Interrupt();
}

/// <summary>The OS file descriptor table of a process.</summary>
internal interface IDescriptorTable
{
    /// <summary>The exclusive upper bound on descriptor numbers. It can be changed externally at any time.</summary>
    int Limit { get; }

    /// <summary>Returns the lowest free descriptor number, which the OS assigns next, or a negative number if none is free.</summary>
    int NextFree();
}
