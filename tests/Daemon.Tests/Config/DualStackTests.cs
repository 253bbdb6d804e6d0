using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Tests which listeners on <c>0.0.0.0</c> also accept IPv6.</summary>
public sealed class DualStackTests
{
    [Theory]
    [InlineData("", "-client=0.0.0.0")]
    [InlineData("8300 8301 8302", "-advertise=fd00::1")]
    [InlineData("8300 8301 8302 8500 8600", "-advertise=fd00::1", "-client=0.0.0.0")]
    [InlineData("8300 8301 8302", "-advertise=fd00::1", "-client=0.0.0.0 ::1")]
    [InlineData("8300 8302", "-advertise-wan=fd00::1", "-client=0.0.0.0")]
    [InlineData("", "-bind=fd00::1", "-client=0.0.0.0")]
    [InlineData("", "-bind=10.1.2.3", "-advertise=fd00::1", "-client=0.0.0.0")]
    public void Only_the_wildcard_with_an_advertised_IPv6_address_opens_ports(string ports, params string[] flags)
    {
        AddressConfig config = new ConfigSetup().Load([.. ConfigSetup.ServerFlags, "-bind=0.0.0.0", .. flags]).Config.Addresses;
        IPEndPoint[] listeners =
        [
            config.GetServerListener(config.RpcBind), config.GetLanListener(), config.GetServerListener(config.SerfWanBind!),
            .. config.GetClientListeners(config.Http).Select(static address => address.EndPoint!), .. config.GetDnsListeners(),
        ];

        Assert.Equal(
            Socket.OSSupportsIPv6 ? ports : "",
            string.Join(' ', listeners.Where(static each => each.Address.Equals(IPAddress.IPv6Any)).Select(static each => each.Port)));
    }
}
