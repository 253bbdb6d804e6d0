using System.Net.NetworkInformation;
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
        return
        [
            .. CurrentPlatform.Host.ListAddresses().Select(each => new InterfaceAddress(
                each.InterfaceName, each.Address, each.PrefixLength, GetFlags(each), each.InterfaceName == defaultRoute)),
        ];
    }

    private static InterfaceFlags GetFlags(HostAddress address)
    {
        InterfaceFlags flags = address.IsLoopback ? InterfaceFlags.Loopback
            : address.IsPointToPoint ? InterfaceFlags.PointToPoint : InterfaceFlags.Broadcast;
        if (address.IsUp) flags |= InterfaceFlags.Up;
        if (address.SupportsMulticast) flags |= InterfaceFlags.Multicast;
        return flags;
    }
}
