using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Datacenters;

/// <summary>
/// Translates node and service addresses in another datacenter to their WAN addresses, for agents with <c>translate_wan_addrs</c>. Returns
/// copies, so stored and cached records are not modified.
/// </summary>
internal static class WanAddresses
{
    /// <summary>The address families in order of preference, each with its WAN tag and LAN tag.</summary>
    private static readonly string[][] s_families = [["wan_ipv6", "lan_ipv6"], ["wan_ipv4", "lan_ipv4"], ["wan"]];

    public static Node Translate(Node node) => node.TaggedAddresses is { Count: > 0 } tagged
        ? node with { Address = Pick(tagged, static address => address) ?? node.Address } : node;

    /// <summary>Translates a service. The port always comes from the <c>wan</c> tag, regardless of which address is picked.</summary>
    public static NodeService Translate(NodeService service) => service.TaggedAddresses is { Count: > 0 } tagged
        ? service with
        {
            Address = Pick(tagged, static address => address.Address) ?? service.Address,
            Port = tagged.TryGetValue("wan", out ServiceAddress wan) && wan.Port != 0 ? wan.Port : service.Port,
        }
        : service;

    public static ServiceInstance Translate(ServiceInstance instance) =>
        new(Translate(instance.Node), Translate(instance.Service));

    public static CheckServiceNode Translate(CheckServiceNode instance) =>
        new(Translate(instance.Node), Translate(instance.Service), instance.Checks);

    private static string? Pick<T>(SortedMap<T> tagged, Func<T, string> getAddress)
    {
        foreach (string[] tags in s_families)
        {
            // The first tag present determines the family's address, even if it is empty.
            string? tag = Array.Find(tags, each => tagged.TryGetValue(each, out _));
            if (tag is not null && tagged.TryGetValue(tag, out T value) && getAddress(value) is { Length: > 0 } address) return address;
        }

        return null;
    }
}
