using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering.Wire;

/// <summary>Decodes and validates the resources of a peer, as far as that needs no state. Never throws on bad input.</summary>
internal static class ImportDecoder
{
    public const int NameLengthMax = 512;
    public const int AddressesMax = 256;

    /// <summary>The size limit of one instance and of a trust bundle. Their decoded forms can be many times larger.</summary>
    public const int RecordBytesMax = 256 * 1024;

    /// <summary>A list may name more services than are imported, because only an accepted list removes the unexported ones.</summary>
    public const int ListedNamesMax = 250_000;

    private const int RootsMax = 64;
    private const string Undecodable = "failed to unmarshal resource: proto: cannot parse invalid wire-format data";

    /// <param name="id">The resource's ID, which only matters for a service.</param>
    /// <returns>The resource, or null with an error.</returns>
    public static PeerResource? Decode(
        PeerResourceType type, string id, ReadOnlySpan<byte> content, PeeringLimits limits, ImportMemory memory, out string? error)
    {
        var reader = new ProtobufReader(content);
        PeerResource resource = type switch
        {
            PeerResourceType.Service => ReadService(ref reader, id, limits, memory, out error),
            PeerResourceType.List => ReadList(ref reader, limits, out error),
            PeerResourceType.Bundle => ReadBundle(ref reader, content.Length, out error),
            PeerResourceType.Addresses => ReadAddresses(ref reader, out error),
            _ => throw new ArgumentOutOfRangeException(nameof(type)),
        };
        if (reader.Failed) error = Undecodable;
        return error is null ? resource : null;
    }

    private static PeerResource.Service ReadService(
        ref ProtobufReader reader, string name, PeeringLimits limits, ImportMemory memory, out string? error)
    {
        var instances = new List<CheckServiceNode>();
        string domain = "";
        long estimate = 0;
        error = CheckName(name);
        while (error is null && reader.ReadTag() is > 0 and var number)
        {
            if (number != 1) reader.Skip();
            else if (instances.Count == limits.MaxInstances) error = limits.DescribeInstances();
            else if (ReadInstance(reader.ReadBytes(), name, instances, ref domain) is { } invalid)
                error = invalid == Undecodable ? invalid : $"instance {instances.Count}: {invalid}";
            else if ((estimate += MemoryEstimate.ForInstance(instances[^1])) > memory.ServiceLimit)
                error = memory.DescribeServiceLimit();
        }

        return new PeerResource.Service(name, instances, domain, estimate);
    }

    private static string? ReadInstance(ReadOnlySpan<byte> bytes, string service, List<CheckServiceNode> instances, ref string domain)
    {
        if (bytes.Length > RecordBytesMax) return $"it has {bytes.Length} bytes, and the limit is {RecordBytesMax}";
        var reader = new ProtobufReader(bytes);
        CheckServiceNode instance = CheckServiceNodeProtobuf.Read(ref reader);
        if (reader.Failed) return Undecodable;
        if (ImportedInstances.Check(service, instance, ref domain) is { } error) return error;
        instances.Add(ImportedInstances.Restrict(instance));
        return null;
    }

    private static PeerResource.Listing ReadList(ref ProtobufReader reader, PeeringLimits limits, out string? error)
    {
        int max = Math.Max(limits.MaxServices, ListedNamesMax);
        List<string> names = ReadTexts(ref reader, max);
        error = names.Count > max ? limits.DescribeServices() : null;
        // A service with an invalid name is rejected itself, and must not prevent the removal of other services.
        names.RemoveAll(static name => CheckName(name) is not null);
        return new PeerResource.Listing(names);
    }

    private static PeerResource.Addresses ReadAddresses(ref ProtobufReader reader, out string? error)
    {
        List<string> addresses = ReadTexts(ref reader, AddressesMax);
        error = addresses.Count is 0 or > AddressesMax ? $"the list must have 1 to {AddressesMax} addresses"
            : addresses.Select(static address => PeerServerAddress.Split(address, out _, out _)).OfType<string>().FirstOrDefault();
        return new PeerResource.Addresses(addresses);
    }

    private static PeerResource.Bundle ReadBundle(ref ProtobufReader reader, int size, out string? error)
    {
        if (size > RecordBytesMax)
        {
            error = $"the trust bundle has {size} bytes, and the limit is {RecordBytesMax}";
            return new PeerResource.Bundle(new PeeringTrustBundle());
        }

        PeeringTrustBundle received = PeeringTrustBundleProtobuf.Read(ref reader);
        var roots = new List<string>();
        error = received.RootPems?.Count is null or > RootsMax ? $"the trust bundle must have 1 to {RootsMax} root certificates"
            : ImportedInstances.CheckTrustDomain(received.TrustDomain) ?? ReadRoots(received.RootPems, roots);
        return new PeerResource.Bundle(new PeeringTrustBundle
        {
            TrustDomain = received.TrustDomain.ToLowerInvariant(),
            RootPems = roots,
            ExportedPartition = received.ExportedPartition,
        });
    }

    /// <summary>Encodes the certificates again, because other text could make Envoy reject a listener that all peers use.</summary>
    private static string? ReadRoots(IReadOnlyList<string> pems, List<string> roots)
    {
        try
        {
            foreach (string pem in pems)
            {
                X509Certificate2[] certificates = CertificateChains.Parse(pem, $"root {roots.Count} of the trust bundle");
                roots.Add(CertificateChains.ToPem(certificates));
                foreach (X509Certificate2 certificate in certificates) certificate.Dispose();
            }

            return null;
        }
        catch (CertificateException ex)
        {
            return ex.Message;
        }
    }

    /// <summary>Reads a list of strings, and stops once it has more than <paramref name="max"/>.</summary>
    private static List<string> ReadTexts(ref ProtobufReader reader, int max)
    {
        var texts = new List<string>();
        while (texts.Count <= max && reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) texts.Add(reader.ReadText());
            else reader.Skip();
        }

        return texts;
    }

    private static string? CheckName(string name) =>
        name.Length is 0 or > NameLengthMax ? $"a service name must have 1 to {NameLengthMax} characters"
        : name.Contains('\0', StringComparison.Ordinal) ? $"the service name {GoText.Quote(name)} contains a zero byte" : null;
}
