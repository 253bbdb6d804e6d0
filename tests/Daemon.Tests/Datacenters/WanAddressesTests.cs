using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Datacenters;

/// <summary>Checks that address translation for callers in other datacenters matches Consul 1.10.</summary>
public sealed class WanAddressesTests
{
    [Theory]
    [InlineData("10.0.0.1")]
    [InlineData("10.0.0.2", "lan=10.0.0.1", "lan_ipv4=10.0.0.1", "wan=10.0.0.2", "wan_ipv4=10.0.0.2")]
    [InlineData("10.0.0.2", "wan=10.0.0.2")]
    [InlineData("10.0.0.3", "wan=10.0.0.2", "wan_ipv4=10.0.0.3")]
    [InlineData("10.0.0.4", "wan=10.0.0.2", "lan_ipv4=10.0.0.4")]
    [InlineData("::5", "wan_ipv4=10.0.0.3", "wan_ipv6=::5", "lan_ipv6=::6")]
    [InlineData("10.0.0.2", "wan=10.0.0.2", "wan_ipv4=")]
    [InlineData("10.0.0.1", "lan=10.0.0.9")]
    public void Node_address_is_translated(string expected, params string[] tags)
    {
        var node = new Node { Name = "n1", Address = "10.0.0.1", TaggedAddresses = Map(tags, static text => text) };
        Assert.Equal(expected, WanAddresses.Translate(node).Address);
        Assert.Equal("10.0.0.1", node.Address);
    }

    /// <summary>
    /// Registration fills in the address family's tag from the service address. That tag's address takes precedence over <c>wan</c>, but
    /// its port does not.
    /// </summary>
    [Theory]
    [InlineData("10.0.0.1", 80)]
    [InlineData("9.9.9.9", 8080, "wan=9.9.9.9:8080")]
    [InlineData("9.9.9.9", 80, "wan=9.9.9.9:0")]
    [InlineData("10.0.0.1", 8080, "wan=9.9.9.9:8080", "wan_ipv4=10.0.0.1:80", "lan_ipv4=10.0.0.1:80")]
    [InlineData("8.8.8.8", 8080, "wan=9.9.9.9:8080", "wan_ipv4=8.8.8.8:1")]
    public void Service_address_is_translated(string address, long port, params string[] tags)
    {
        SortedMap<ServiceAddress> tagged = Map(tags, static text => new ServiceAddress(text.Split(':')[0], long.Parse(text.Split(':')[1])));
        var service = new NodeService { Service = "web", Address = "10.0.0.1", Port = 80, TaggedAddresses = tagged };
        NodeService translated = WanAddresses.Translate(service);
        Assert.Equal((address, port), (translated.Address, translated.Port));
    }

    private static SortedMap<T> Map<T>(string[] tags, Func<string, T> read) =>
        SortedMap<T>.Create(tags.Select(tag => new KeyValuePair<string, T>(tag.Split('=')[0], read(tag.Split('=')[1]))));
}
