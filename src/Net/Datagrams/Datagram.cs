namespace Consul.Fast.Net.Datagrams;

/// <summary>The result of sending a datagram.</summary>
public enum DatagramStatus
{
    /// <summary>No send was attempted.</summary>
    None,

    /// <summary>The OS accepted the datagram, which may still be lost in transit.</summary>
    Sent,

    /// <summary>Too large for the protocol or the interface. Retrying cannot help.</summary>
    TooLong,

    /// <summary>No route, or an IPv6 address on an IPv4 socket.</summary>
    Unreachable,

    /// <summary>The socket's send buffer is full. Only single sends return this; batches wait.</summary>
    WouldBlock,

    /// <summary>Rejected for another reason, such as port 0, a firewall rule or lack of memory.</summary>
    Failed,

    /// <summary>The endpoint was closed.</summary>
    Closed,
}

/// <summary>The metadata of a datagram in a <see cref="DatagramBatch"/>.</summary>
public struct Datagram
{
    /// <summary>The source of a received datagram, or the destination of an outgoing one.</summary>
    public PeerAddress Address { get; internal set; }

    /// <summary>
    /// The local address that a datagram arrived at or is sent from; the port is ignored. The default value lets the OS choose.
    /// </summary>
    public PeerAddress Local { get; internal set; }

    /// <summary>Payload length in bytes.</summary>
    public int Length { get; internal set; }

    /// <summary>Whether the received datagram was truncated to the slot size.</summary>
    public bool IsTruncated { get; internal set; }

    /// <summary>The send result of an outgoing datagram.</summary>
    public DatagramStatus Status { get; internal set; }
}
