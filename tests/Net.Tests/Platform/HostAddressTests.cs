using System.Net;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Platform.Linux;
using Consul.Fast.Net.Platform.Portable;

namespace Consul.Fast.Net.Tests.Platform;

public sealed class HostAddressTests
{
    [Fact]
    public async Task Both_platforms_list_the_same_addresses_in_the_same_order()
    {
        Assert.Contains(
            new HostAddress("lo", IPAddress.Loopback, 8) { IsUp = true, IsLoopback = true }, new LinuxHostInfo().ListAddresses());
        // Other tests may add or remove an interface between the two calls.
        await Until.True(() => Describe(new LinuxHostInfo()).SequenceEqual(Describe(new PortableHostInfo())), "equal lists");
    }

    private static IEnumerable<(string, IPAddress, int)> Describe(IHostInfo host) =>
        host.ListAddresses().Select(static each => (each.InterfaceName, each.Address, each.PrefixLength));
}
