using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>
/// The Linux control message that carries a datagram's local address, for both receiving and sending: <c>cmsghdr</c> with <c>in_pktinfo</c>
/// or <c>in6_pktinfo</c>, in the 64-bit layout.
/// </summary>
internal static class PacketOrigin
{
    /// <summary>Size of the larger (IPv6) control message, with padding.</summary>
    public const int BufferBytes = 40;

    private const int LevelV4 = 0;
    private const int LevelV6 = 41;
    private const int TypeV4 = 8;
    private const int TypeV6 = 50;

    /// <summary><c>IPV6_RECVPKTINFO</c>: requests a <see cref="TypeV6"/> message with each received datagram.</summary>
    private const int ReceiveTypeV6 = 49;

    private const int HeadBytes = 16;
    private const int LevelAt = 8;
    private const int TypeAt = 12;

    /// <summary>Size of <c>in_pktinfo</c>: interface index, local address, header destination address.</summary>
    private const int InfoBytesV4 = 12;
    private const int AddressAtV4 = HeadBytes + 4;

    /// <summary>Size of <c>in6_pktinfo</c>: address, interface index.</summary>
    private const int InfoBytesV6 = 20;

    /// <summary>Makes the kernel report the local address of every received datagram.</summary>
    public static void Enable(Socket socket)
    {
        bool isV6 = socket.AddressFamily == AddressFamily.InterNetworkV6;
        socket.SetRawSocketOption(isV6 ? LevelV6 : LevelV4, isV6 ? ReceiveTypeV6 : TypeV4, BitConverter.GetBytes(1));
    }

    /// <summary>Returns the local address from a received control message, or the default value if there is none.</summary>
    public static PeerAddress Read(ReadOnlySpan<byte> control)
    {
        if (control.Length < HeadBytes + InfoBytesV4) return default;
        int level = MemoryMarshal.Read<int>(control[LevelAt..]), type = MemoryMarshal.Read<int>(control[TypeAt..]);
        PeerAddress address = default;
        if (level == LevelV4 && type == TypeV4) PeerAddress.TryFromBytes(control.Slice(AddressAtV4, sizeof(uint)), 0, out address);
        else if (level == LevelV6 && type == TypeV6 && control.Length >= HeadBytes + InfoBytesV6)
            PeerAddress.TryFromBytes(control.Slice(HeadBytes, PeerAddress.AddressBytesMax), 0, out address);
        return address;
    }

    /// <summary>Writes the control message for an outgoing datagram.</summary>
    /// <param name="isV6">Whether the socket is IPv6. An IPv6 socket may also send to IPv4 addresses.</param>
    /// <returns>The length of the control message; 0 if there is no address.</returns>
    public static int Write(PeerAddress address, bool isV6, Span<byte> control)
    {
        if (address == default) return 0;
        control.Clear();
        int infoBytes = isV6 ? InfoBytesV6 : InfoBytesV4;
        MemoryMarshal.Write(control, (long)(HeadBytes + infoBytes));
        MemoryMarshal.Write(control[LevelAt..], isV6 ? LevelV6 : LevelV4);
        MemoryMarshal.Write(control[TypeAt..], isV6 ? TypeV6 : TypeV4);
        if (!isV6)
        {
            address.WriteBytes(control[AddressAtV4..]);
            return (HeadBytes + infoBytes + 7) & ~7;
        }

        Span<byte> target = control.Slice(HeadBytes, PeerAddress.AddressBytesMax);
        if (address.WriteBytes(target) == sizeof(uint))
        {
            // Convert to an IPv4-mapped IPv6 address.
            target[..sizeof(uint)].CopyTo(target[12..]);
            target[..12].Clear();
            BinaryPrimitives.WriteUInt16BigEndian(target[10..], 0xffff);
        }

        return (HeadBytes + infoBytes + 7) & ~7;
    }
}
