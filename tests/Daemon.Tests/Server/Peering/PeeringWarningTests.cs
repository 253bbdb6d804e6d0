using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Server.Peering;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

public sealed class PeeringWarningTests
{
    [Theory]
    [InlineData("127.0.0.1", "10.0.0.1", false, true)]
    [InlineData("127.0.0.1", "10.0.0.1", true, false)]
    [InlineData("127.0.0.1", "127.0.0.1", false, false)]
    [InlineData("0.0.0.0", "10.0.0.1", false, false)]
    [InlineData("10.0.0.1", "192.0.2.1", false, false)]
    public void Token_warns_if_its_address_cannot_reach_the_listener(string listener, string advertised, bool isExternal, bool warns)
    {
        var addresses = new AddressConfig
        {
            GrpcTls = [ListenAddress.Ip(IPAddress.Parse(listener), 8503)],
            AdvertiseLan = IPAddress.Parse(advertised),
        };
        string warning = PeeringWarnings.ForToken(addresses, new PeeringToken { ManualServerAddresses = isExternal ? ["a:443"] : null });
        Assert.Equal(warns, warning.Contains($"listens only on {listener}:8503", StringComparison.Ordinal));
    }
}
