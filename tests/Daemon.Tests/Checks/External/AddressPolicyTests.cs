using System.Net;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Tests.Checks;

/// <summary>Classifies addresses without dialing them. The host's own addresses are 10.20.0.9 and fd00::9.</summary>
public sealed class AddressPolicyTests
{
    [Theory]
    [InlineData("10.20.0.0/16", "10.20.0.5", true)]
    [InlineData("10.20.0.0/16", "::ffff:10.20.0.5", true)]
    [InlineData("10.20.0.0/16", "10.21.0.5", false)]
    [InlineData("fd00::/8", "fd00::5", true)]
    [InlineData("::/0", "10.20.0.5", false)]
    [InlineData("::/0", "::ffff:10.20.0.5", false)]
    [InlineData("0.0.0.0/0", "fd00::5", false)]
    public void Address_must_be_in_a_listed_network(string network, string address, bool expected) =>
        Assert.Equal(expected, Create(network).Allows(IPAddress.Parse(address)));

    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1/32")]
    [InlineData("127.8.0.1", "127.0.0.0/8")]
    [InlineData("::ffff:127.0.0.1", "127.0.0.1/32")]
    [InlineData("::1", "::1/128")]
    [InlineData("169.254.169.254", "169.254.169.254/32")]
    [InlineData("::ffff:169.254.169.254", "169.254.0.0/16")]
    [InlineData("fe80::1%1", "fe80::/64")]
    [InlineData("fd00:ec2::254", "fd00:ec2::254/128")]
    [InlineData("100.100.100.200", "100.100.100.200/32")]
    [InlineData("168.63.129.16", "168.63.129.16/32")]
    [InlineData("10.20.0.9", "10.20.0.9/32")]
    [InlineData("::ffff:10.20.0.9", "10.20.0.9/32")]
    [InlineData("fd00::9%1", "fd00::9/128")]
    public void Protected_address_needs_its_own_entry(string address, string entry)
    {
        string[] wider = ["0.0.0.0/0", "::/0", "126.0.0.0/7", "169.254.0.0/15", "10.20.0.8/31", "fd00::/8"];
        Assert.False(Create(wider).Allows(IPAddress.Parse(address)));
        Assert.True(Create([.. wider, entry]).Allows(IPAddress.Parse(address)));
    }

    [Theory]
    [InlineData("0.0.0.0", "0.0.0.0/32")]
    [InlineData("::ffff:0.0.0.0", "0.0.0.0/0")]
    [InlineData("::", "::/128")]
    public void Unspecified_address_is_never_allowed(string address, string entry) => Assert.False(Create(entry).Allows(IPAddress.Parse(address)));

    [Fact]
    public void Only_the_allowed_addresses_of_a_name_remain()
    {
        IPAddress inside = IPAddress.Parse("10.20.0.5"), outside = IPAddress.Parse("10.21.0.5"), own = IPAddress.Parse("10.20.0.9");
        AddressPolicy policy = Create("10.20.0.0/16");
        Assert.Equal([inside], policy.Filter("db", [outside, inside, own]));
        Assert.Equal("db is outside allowed_networks", Assert.Throws<AddressNotAllowedException>(() => policy.Filter("db", [outside])).Message);
        Assert.Contains("needs its own entry", Assert.Throws<AddressNotAllowedException>(() => policy.Filter("db", [own])).Message);
    }

    private static AddressPolicy Create(params string[] networks)
    {
        var policy = new AddressPolicy([.. networks.Select(static network => IPNetwork.Parse(network))]);
        policy.SetLocalAddresses([IPAddress.Parse("10.20.0.9"), IPAddress.Parse("fd00::9")]);
        return policy;
    }
}
