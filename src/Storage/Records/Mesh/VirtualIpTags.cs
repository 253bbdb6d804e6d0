namespace Consul.Fast.Storage.Records;

/// <summary>The tagged addresses in which the servers publish virtual IPs.</summary>
public static class VirtualIpTags
{
    /// <summary>The tag of proxies and Connect-native instances.</summary>
    public const string Own = "consul-virtual";

    /// <summary>Followed by a service name, on terminating gateways.</summary>
    public const string GatewayPrefix = Own + ":";

    /// <summary>Returns the service without these addresses, which an agent must not treat as a difference from its registration.</summary>
    public static NodeService Remove(NodeService service)
    {
        ArgumentNullException.ThrowIfNull(service);
        return Replace(service, []);
    }

    /// <summary>Returns the service with exactly these virtual IPs; the same instance if it has them already.</summary>
    internal static NodeService Replace(NodeService service, ReadOnlySpan<KeyValuePair<string, ServiceAddress>> virtualIps)
    {
        SortedMap<ServiceAddress> tagged = service.TaggedAddresses ?? SortedMap<ServiceAddress>.Empty;
        bool hasAny = !virtualIps.IsEmpty;
        for (int i = 0; i < tagged.Count; i++) hasAny |= IsVirtual(tagged[i].Key);
        if (!hasAny) return service;
        var replaced = SortedMap<ServiceAddress>.Create([.. tagged.Where(static pair => !IsVirtual(pair.Key)), .. virtualIps]);
        return SortedMap<ServiceAddress>.Same(replaced, tagged)
            ? service : service with { TaggedAddresses = replaced.Count == 0 ? null : replaced };
    }

    private static bool IsVirtual(string tag) => tag == Own || tag.StartsWith(GatewayPrefix, StringComparison.Ordinal);
}
