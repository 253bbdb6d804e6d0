using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering.Wire;

/// <summary>Estimates the memory that imported resources need once they are stored, in bytes.</summary>
internal static class MemoryEstimate
{
    /// <summary>The memory of a row with its index entries, besides its text.</summary>
    private const int InstanceBytes = 768, CheckBytes = 512;

    /// <summary>The number of index keys that contain a row's names.</summary>
    private const int KeysPerRow = 3;

    /// <summary>Does not depend on the status of a check, so that a change of health is never growth.</summary>
    public static long ForInstance(CheckServiceNode instance)
    {
        (Node node, NodeService service) = (instance.Node, instance.Service);
        long keys = KeysPerRow * (node.Name.Length + service.Id.Length + service.Service.Length);
        return InstanceBytes + keys + ForNode(node) + ForService(service)
            + (instance.Checks ?? []).Sum(check =>
                CheckBytes + keys + (KeysPerRow * check.CheckId.Length) + ForTexts(check.CheckId, check.Name));
    }

    public static long ForTexts(params IEnumerable<string?> texts) =>
        texts.Sum(static text => text is { Length: > 0 } ? 32L + (2 * text.Length) : 8);

    private static long ForNode(Node node) =>
        ForTexts(node.Id, node.Name, node.Address, node.Datacenter, node.Locality?.Region, node.Locality?.Zone)
        + ForMap(node.Meta) + ForMap(node.TaggedAddresses);

    private static long ForService(NodeService service) =>
        ForTexts(service.Id, service.Service, service.Address, service.SocketPath, service.Locality?.Region, service.Locality?.Zone)
        + ForTexts(service.Tags ?? []) + ForMap(service.Meta)
        + (service.TaggedAddresses?.Sum(static pair => 32 + ForTexts(pair.Key, pair.Value.Address)) ?? 0)
        + (service.Connect.PeerMeta is { } meta
            ? ForTexts([service.Proxy.DestinationServiceId, .. meta.Sni ?? [], .. meta.SpiffeId ?? []]) : 0);

    private static long ForMap(SortedMap<string>? map) => map?.Sum(static pair => ForTexts(pair.Key, pair.Value)) ?? 0;
}
