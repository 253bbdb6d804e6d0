using System.Buffers;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Wire;

/// <summary>Restricts the instances of a peer to what an exporter sends.</summary>
internal static class ImportedInstances
{
    private const string DomainSuffix = "." + SpiffeSigning.DefaultDomain, ExternalLabel = ".external.";

    /// <summary>An exporter merges an instance's checks into one.</summary>
    private const int ChecksMax = 8;

    private const int LabelMax = 63, SniLengthMax = 255;

    private static readonly SearchValues<char> s_labelCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");

    /// <summary>Returns an error unless the text is one label and <c>.consul</c>, so that no trust domain contains another.</summary>
    public static string? CheckTrustDomain(string domain) =>
        domain.EndsWith(DomainSuffix, StringComparison.OrdinalIgnoreCase)
        && domain.AsSpan(..^DomainSuffix.Length) is { Length: > 0 and <= LabelMax } label && !label.ContainsAnyExcept(s_labelCharacters)
            ? null : $"the trust domain {GoText.Quote(domain)} is not a cluster ID followed by {DomainSuffix}";

    /// <summary>Returns why an instance is invalid, or null. The state store checks the remaining rules for names.</summary>
    /// <param name="trustDomain">The lowercased trust domain of the service's earlier instances, or empty. Receives this one's.</param>
    public static string? Check(string service, CheckServiceNode instance, ref string trustDomain)
    {
        if (instance is not { Node.Name.Length: > 0, Service: { Id.Length: > 0, Service.Length: > 0 } row })
            return "it needs a node name, a service ID and a service name";
        if (instance.Checks?.Count > ChecksMax) return $"it has more than {ChecksMax} checks";
        if (row.Kind.Length == 0) return null;
        string? destination = ExportedSidecars.FindDestination(service);
        if (row.Kind != ServiceKinds.ConnectProxy || destination is null) return $"the kind {GoText.Quote(row.Kind)} cannot be imported";
        if (!destination.Equals(row.Proxy.DestinationServiceName, StringComparison.OrdinalIgnoreCase))
            return $"its destination is {GoText.Quote(row.Proxy.DestinationServiceName)}, not {GoText.Quote(destination)}";
        return row.Connect.PeerMeta is { } meta ? CheckIdentities(destination, meta, ref trustDomain) : null;
    }

    /// <summary>Drops the fields that would configure this cluster, such as upstreams, check definitions and check types.</summary>
    public static CheckServiceNode Restrict(CheckServiceNode instance)
    {
        NodeService row = instance.Service;
        bool isSidecar = row.Kind.Length > 0;
        var service = new NodeService
        {
            Kind = row.Kind,
            Id = row.Id,
            Service = row.Service,
            Tags = row.Tags,
            Address = row.Address,
            TaggedAddresses = row.TaggedAddresses,
            Meta = row.Meta,
            Port = row.Port,
            SocketPath = row.SocketPath,
            Weights = row.Weights ?? ServiceWeights.Default,
            EnableTagOverride = row.EnableTagOverride,
            Locality = row.Locality,
            Proxy = !isSidecar ? ServiceProxy.None : ServiceProxy.None with
            {
                DestinationServiceName = row.Proxy.DestinationServiceName,
                DestinationServiceId = row.Proxy.DestinationServiceId,
            },
            Connect = isSidecar ? ServiceConnect.None with { PeerMeta = WithUsableIdentities(row.Connect.PeerMeta) } : ServiceConnect.None,
        };
        return new CheckServiceNode(instance.Node, service, [.. (instance.Checks ?? []).Select(check => new HealthCheck
        {
            Node = instance.Node.Name,
            CheckId = check.CheckId,
            Name = check.Name,
            Status = check.Status,
            ServiceId = row.Id,
            ServiceName = row.Service,
        })]);
    }

    /// <summary>
    /// Requires the names of an exported service in a single trust domain. Mesh gateways route by SNI, so another name could capture the
    /// traffic of a local service or of another peer.
    /// </summary>
    private static string? CheckIdentities(string destination, PeeringServiceMeta meta, ref string trustDomain)
    {
        if (meta.Protocol.Length > LabelMax) return "its protocol is too long";
        foreach (string sni in meta.Sni ?? [])
        {
            int label = sni.LastIndexOf(ExternalLabel, StringComparison.Ordinal);
            if (label < 0 || sni.Length > SniLengthMax || !sni.StartsWith(destination + ".", StringComparison.OrdinalIgnoreCase)
                || sni.Any(char.IsControl))
            {
                return $"the SNI {GoText.Quote(sni)} is not that of the exported service {GoText.Quote(destination)}";
            }

            if (Unify(sni[(label + ExternalLabel.Length)..], ref trustDomain) is { } error) return error;
        }

        SpiffeId[] identities = [.. (meta.SpiffeId ?? []).Select(ParseIdentity).OfType<SpiffeId>()];
        if (identities.Length == 0 && meta.SpiffeId is [var uri, ..])
            return $"{GoText.Quote(uri)} is not the SPIFFE ID of a service or a mesh gateway";
        foreach (SpiffeId id in identities)
        {
            if (Unify(id.Host, ref trustDomain) is { } error) return error;
        }

        return null;
    }

    /// <summary>
    /// Drops the identities that no proxy can have. For example, Consul lists a failover target in another peer without a datacenter.
    /// </summary>
    private static PeeringServiceMeta? WithUsableIdentities(PeeringServiceMeta? meta) =>
        meta?.SpiffeId is { } uris ? meta with { SpiffeId = [.. uris.Where(static uri => ParseIdentity(uri) is not null)] } : meta;

    private static SpiffeId? ParseIdentity(string uri) =>
        SpiffeId.TryParse(uri, out SpiffeId? id, out _) && id is SpiffeService or SpiffeMeshGateway ? id : null;

    private static string? Unify(string domain, ref string trustDomain)
    {
        if (CheckTrustDomain(domain) is { } invalid) return invalid;
        if (trustDomain.Length == 0) trustDomain = domain.ToLowerInvariant();
        return trustDomain.Equals(domain, StringComparison.OrdinalIgnoreCase)
            ? null : $"the service names two trust domains, {trustDomain} and {domain}";
    }
}
