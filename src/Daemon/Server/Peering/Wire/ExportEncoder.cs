using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering.Wire;

/// <summary>
/// Encodes the resources for a peer. Lists every field that leaves the cluster, so that a field which is added to the catalog stays
/// private. Not thread safe.
/// </summary>
internal sealed class ExportEncoder
{
    private const string CheckName = "overall-check";

    private readonly ProtobufWriter _writer = new();

    /// <summary>
    /// Returns the worst status of an instance's checks, or null if it has none. Maintenance checks are critical, so maintenance is too.
    /// </summary>
    public static string? MergeChecks(IReadOnlyList<HealthCheck> checks)
    {
        string? merged = null;
        foreach (HealthCheck check in checks)
        {
            if (check.Status == CheckStatus.Warning) merged = CheckStatus.Warning;
            else if (check.Status == CheckStatus.Passing) merged ??= CheckStatus.Passing;
            else return CheckStatus.Critical;
        }

        return merged;
    }

    /// <summary>Encodes service names or server addresses. As with all methods, the result is valid until the next call.</summary>
    public ReadOnlySpan<byte> EncodeTexts(IReadOnlyList<string> texts)
    {
        _writer.Clear();
        ProtobufParts.WriteStrings(_writer, 1, texts);
        return _writer.Written;
    }

    public ReadOnlySpan<byte> EncodeBundle(string trustDomain, IReadOnlyList<CARoot> roots)
    {
        _writer.Clear();
        _writer.WriteText(1, trustDomain);
        foreach (CARoot root in roots) _writer.WriteItem(4, root.RootCert.TrimEnd('\n') + "\n");
        return _writer.Written;
    }

    public ReadOnlySpan<byte> EncodeService(IEnumerable<CheckServiceNode> instances)
    {
        _writer.Clear();
        foreach (CheckServiceNode instance in instances) ProtobufParts.Write(_writer, 1, instance, WriteInstance);
        return _writer.Written;
    }

    private static void WriteInstance(ProtobufWriter writer, CheckServiceNode instance)
    {
        ProtobufParts.Write(writer, 1, instance.Node, WriteNode);
        ProtobufParts.Write(writer, 2, instance.Service, WriteService);
        if (MergeChecks(instance.Checks) is not { } status) return;
        int check = writer.Begin(3);
        writer.WriteText(1, instance.Node.Name);
        writer.WriteText(2, $"{instance.Service.Id}:{CheckName}");
        writer.WriteText(3, CheckName);
        writer.WriteText(4, status);
        writer.WriteText(7, instance.Service.Id);
        writer.WriteText(8, instance.Service.Service);
        writer.WriteBytes(13, []);
        writer.End(check);
    }

    private static void WriteNode(ProtobufWriter writer, Node node)
    {
        writer.WriteText(1, node.Id);
        writer.WriteText(2, node.Name);
        writer.WriteText(3, node.Address);
        writer.WriteText(4, node.Datacenter);
        ProtobufParts.WriteStringMap(writer, 5, node.TaggedAddresses);
        ProtobufParts.WriteStringMap(writer, 6, node.Meta);
        ProtobufParts.Write(writer, 10, node.Locality, LocalityProtobuf.Write);
    }

    private static void WriteService(ProtobufWriter writer, NodeService service)
    {
        writer.WriteText(1, service.Kind);
        writer.WriteText(2, service.Id);
        writer.WriteText(3, service.Service);
        ProtobufParts.WriteStrings(writer, 4, service.Tags);
        writer.WriteText(5, service.Address);
        ProtobufParts.WriteStringMap(writer, 6, service.Meta);
        writer.WriteInt64(7, service.Port);
        ProtobufParts.Write(writer, 8, service.Weights, ServiceWeightsProtobuf.Write);
        writer.WriteFlag(9, service.EnableTagOverride);
        if (service.Connect.PeerMeta is { } meta) WriteSidecarFields(writer, service.Proxy, meta);
        for (int i = 0; i < service.TaggedAddresses?.Count; i++)
        {
            (string tag, ServiceAddress address) = service.TaggedAddresses[i];
            // A virtual IP is meaningful only in the cluster that allocated it.
            if (tag == VirtualIpTags.Own) continue;
            int pair = writer.Begin(15);
            writer.WriteItem(1, tag);
            ProtobufParts.Write(writer, 2, address, ServiceAddressProtobuf.Write);
            writer.End(pair);
        }

        writer.WriteBytes(16, []);
        writer.WriteText(17, service.SocketPath);
        ProtobufParts.Write(writer, 19, service.Locality, LocalityProtobuf.Write);
    }

    private static void WriteSidecarFields(ProtobufWriter writer, ServiceProxy proxy, PeeringServiceMeta meta)
    {
        ProtobufParts.Write(writer, 11, (proxy.DestinationServiceName, proxy.DestinationServiceId), ProtobufParts.WriteTwoTexts);
        int connect = writer.Begin(12);
        ProtobufParts.Write(writer, 4, meta, PeeringServiceMetaProtobuf.Write);
        writer.End(connect);
    }
}
