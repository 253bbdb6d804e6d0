using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>
/// Decides which listeners on <c>0.0.0.0</c> bind <c>[::]</c> instead, which accepts both address families. Only an agent that needs it for
/// an advertised IPv6 address does so, because the firewalls of other hosts may cover only IPv4.
/// </summary>
internal static class DualStack
{
    public static IPEndPoint GetLanListener(this AddressConfig config) => Widen(config.SerfLanBind, IsIPv6(config.AdvertiseLan));

    /// <summary>Returns the address to bind for a port that the servers of other datacenters use.</summary>
    public static IPEndPoint GetServerListener(this AddressConfig config, IPEndPoint address) =>
        Widen(address, IsIPv6(config.AdvertiseLan) || IsIPv6(config.AdvertiseWan));

    /// <summary>Returns the addresses to bind for an HTTP, HTTPS or gRPC port.</summary>
    public static IEnumerable<ListenAddress> GetClientListeners(this AddressConfig config, IReadOnlyList<ListenAddress> addresses)
    {
        bool isNeeded = config.WidensClientPort(addresses.Select(static address => address.EndPoint));
        return addresses.Select(address => address.EndPoint is { } ip ? ListenAddress.Ip(Widen(ip, isNeeded).Address, ip.Port) : address);
    }

    public static IEnumerable<IPEndPoint> GetDnsListeners(this AddressConfig config) =>
        config.Dns.Select(address => Widen(address, config.WidensClientPort(config.Dns)));

    /// <summary>A port that has an IPv6 address of its own is left alone, because the wildcard would conflict with that address.</summary>
    private static bool WidensClientPort(this AddressConfig config, IEnumerable<IPEndPoint?> addresses) =>
        config.SerfLanBind.Address.Equals(IPAddress.Any) && IsIPv6(config.AdvertiseLan)
        && !addresses.Any(static address => IsIPv6(address?.Address));

    private static IPEndPoint Widen(IPEndPoint address, bool isNeeded) =>
        isNeeded && address.Address.Equals(IPAddress.Any) && Socket.OSSupportsIPv6 ? new(IPAddress.IPv6Any, address.Port) : address;

    private static bool IsIPv6(IPAddress? address) => address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false };
}
