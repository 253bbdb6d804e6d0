using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Tests.Harness;

/// <summary>Allocates unused loopback ports below the ephemeral port range.</summary>
internal static class Ports
{
    private const int First = 12_000;
    private const int Shares = 6;
    private const int ShareSize = 3_400;

    /// <summary>Each concurrent test process claims its own port range by holding a Unix socket named after the range.</summary>
    private static readonly Socket s_claim = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private static readonly int s_first = First + (ClaimShare() * ShareSize);
    private static int s_next;

    /// <summary>
    /// Returns a port that is free for TCP and UDP. A port is not reused until the process has cycled through its whole range.
    /// </summary>
    public static int Free() => FreeRange(1);

    /// <summary>Like <see cref="Free"/>, but returns the first of several consecutive ports.</summary>
    public static int FreeRange(int count)
    {
        for (int attempt = 0; attempt < ShareSize; attempt++)
        {
            int offset = (Interlocked.Add(ref s_next, count) - count) % ShareSize;
            if (offset + count <= ShareSize && Enumerable.Range(s_first + offset, count).All(IsFree)) return s_first + offset;
        }

        throw new InvalidOperationException("No loopback port is free.");
    }

    private static int ClaimShare()
    {
        for (int share = 0; share < Shares; share++)
        {
            try
            {
                s_claim.Bind(new UnixDomainSocketEndPoint($"\0consul-fast-test-ports-{share}"));
                return share;
            }
            catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // Another process has claimed this range.
            }
        }

        throw new InvalidOperationException($"More than {Shares} test processes need ports.");
    }

    private static bool IsFree(int port) =>
        CanBind(port, SocketType.Stream, ProtocolType.Tcp) && CanBind(port, SocketType.Dgram, ProtocolType.Udp);

    private static bool CanBind(int port, SocketType type, ProtocolType protocol)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, type, protocol);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
