using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Config.Templates;

/// <summary>The host's network interfaces. Tests substitute their own.</summary>
internal interface INetworkInterfaces
{
    /// <exception cref="NetworkInformationException">The operating system cannot list the interfaces.</exception>
    IReadOnlyList<InterfaceAddress> List();
}

/// <summary>Caches the interfaces from the first call.</summary>
internal sealed class InterfaceSnapshot(INetworkInterfaces source) : INetworkInterfaces
{
    private readonly Lazy<IReadOnlyList<InterfaceAddress>> _addresses = new(() => [.. source.List()]);

    public IReadOnlyList<InterfaceAddress> List() => _addresses.Value;
}

/// <summary>Queries the host's current interfaces on each call.</summary>
internal sealed class HostNetworkInterfaces : INetworkInterfaces
{
    public IReadOnlyList<InterfaceAddress> List()
    {
        string? defaultRoute = CurrentPlatform.Host.FindDefaultInterface();
        var result = new List<InterfaceAddress>();
        foreach (NetworkInterface network in NetworkInterface.GetAllNetworkInterfaces())
        {
            InterfaceFlags flags = GetFlags(network);
            foreach (UnicastIPAddressInformation address in network.GetIPProperties().UnicastAddresses)
            {
                // Strip the scope ID from link-local addresses.
                IPAddress plain = address.Address.AddressFamily == AddressFamily.InterNetworkV6
                    ? new IPAddress(address.Address.GetAddressBytes()) : address.Address;
                result.Add(new InterfaceAddress(network.Name, plain, address.PrefixLength, flags, network.Name == defaultRoute));
            }
        }

        return result;
    }

    private static InterfaceFlags GetFlags(NetworkInterface network)
    {
        var flags = InterfaceFlags.None;
        if (network.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown) flags |= InterfaceFlags.Up;
        if (network.SupportsMulticast) flags |= InterfaceFlags.Multicast;
        flags |= network.NetworkInterfaceType switch
        {
            NetworkInterfaceType.Loopback => InterfaceFlags.Loopback,
            NetworkInterfaceType.Tunnel or NetworkInterfaceType.Ppp => InterfaceFlags.PointToPoint,
            _ => InterfaceFlags.Broadcast,
        };
        return flags;
    }
}
