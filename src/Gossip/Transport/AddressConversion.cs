using System.Net;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Gossip.Transport;

/// <summary>Converts between the address types used by gossip messages, sockets and the agent.</summary>
internal static class AddressConversion
{
    public static GossipAddress From(PeerAddress peer)
    {
        Span<byte> bytes = stackalloc byte[PeerAddress.AddressBytesMax];
        int length = peer.WriteBytes(bytes);
        GossipAddress.TryFrom(bytes[..length], (ushort)peer.Port, out GossipAddress address);
        return address;
    }

    public static GossipAddress From(IPEndPoint endPoint) => From(PeerAddress.From(endPoint));

    /// <summary>Converts to a socket address. Returns false if the IP address or port is missing.</summary>
    public static bool TryToPeer(GossipAddress address, out PeerAddress peer)
    {
        Span<byte> bytes = stackalloc byte[PeerAddress.AddressBytesMax];
        int length = address.CopyTo(bytes);
        peer = default;
        return length > 0 && address.Port != 0 && PeerAddress.TryFromBytes(bytes[..length], address.Port, out peer);
    }

    /// <summary>Converts to an endpoint for dialing and display. A missing IP address becomes the wildcard address.</summary>
    public static IPEndPoint ToShownEndPoint(GossipAddress address) => new(ToAddress(address), address.Port);

    /// <summary>Returns the IP address, or the wildcard address if there is none.</summary>
    public static IPAddress ToAddress(GossipAddress address)
    {
        Span<byte> bytes = stackalloc byte[PeerAddress.AddressBytesMax];
        int length = address.CopyTo(bytes);
        if (length == 0) return IPAddress.Any;
        var plain = new IPAddress(bytes[..length]);
        return plain.IsIPv4MappedToIPv6 ? plain.MapToIPv4() : plain;
    }
}
