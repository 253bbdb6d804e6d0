using System.Net;

namespace Consul.Fast.Net.Datagrams;

/// <summary>The system calls that an endpoint uses.</summary>
public enum DatagramMode
{
    /// <summary>The best mode that the OS supports.</summary>
    Automatic,

    /// <summary>One .NET socket call per datagram; works on all platforms.</summary>
    Portable,

    /// <summary>Multiple datagrams per system call; Linux only.</summary>
    Batched,
}

/// <summary>Options for binding an endpoint.</summary>
public sealed record DatagramOptions
{
    /// <summary>The bind address; port 0 lets the OS choose. The IPv6 wildcard also accepts IPv4.</summary>
    public required IPEndPoint LocalEndPoint { get; init; }

    /// <summary>
    /// Size of the socket's receive buffer. Smaller sizes are tried if the OS rejects it. Linux silently caps it at
    /// <c>net.core.rmem_max</c>.
    /// </summary>
    public int ReceiveBufferBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>
    /// Whether received datagrams report their local destination address, so that the reply can be sent from it. Applies only to wildcard
    /// addresses and batched endpoints.
    /// </summary>
    public bool ReportsLocalAddress { get; init; }

    /// <summary>
    /// The implementation to use. Even <see cref="DatagramMode.Batched"/> falls back to portable mode if the OS lacks support.
    /// </summary>
    public DatagramMode Mode { get; init; }
}
