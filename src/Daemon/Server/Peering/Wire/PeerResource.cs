using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering.Wire;

/// <summary>The types of resources that peers send each other.</summary>
internal enum PeerResourceType
{
    Unknown,
    Service,
    List,
    Bundle,

    /// <summary>Sent only by the acceptor.</summary>
    Addresses,
}

/// <summary>Identifies a resource. Every type except <see cref="PeerResourceType.Service"/> has a single resource.</summary>
/// <param name="Service">The service name, lowercased as in the catalog; empty for the other types.</param>
internal readonly record struct PeerResourceKey(PeerResourceType Type, string Service = "")
{
    private const string Prefix = "type.googleapis.com/hashicorp.consul.internal.";
    private const string ServiceUrl = Prefix + "peerstream.ExportedService";
    private const string ListUrl = Prefix + "peerstream.ExportedServiceList";
    private const string BundleUrl = Prefix + "peering.PeeringTrustBundle";
    private const string AddressesUrl = Prefix + "peering.PeeringServerAddresses";

    public static PeerResourceKey ForService(string name) => new(PeerResourceType.Service, name.ToLowerInvariant());

    public static PeerResourceKey Parse(string url, string id) => ParseType(url) is var type && type == PeerResourceType.Service
        ? ForService(id) : new PeerResourceKey(type);

    public static PeerResourceType ParseType(string url) => url switch
    {
        ServiceUrl => PeerResourceType.Service,
        ListUrl => PeerResourceType.List,
        BundleUrl => PeerResourceType.Bundle,
        AddressesUrl => PeerResourceType.Addresses,
        _ => PeerResourceType.Unknown,
    };

    public static string GetUrl(PeerResourceType type) => type switch
    {
        PeerResourceType.Service => ServiceUrl,
        PeerResourceType.List => ListUrl,
        PeerResourceType.Bundle => BundleUrl,
        PeerResourceType.Addresses => AddressesUrl,
        _ => throw new ArgumentOutOfRangeException(nameof(type)),
    };

    /// <summary>Names the resource in messages.</summary>
    public override string ToString() => Type switch
    {
        PeerResourceType.Service => "service " + GoText.Quote(Service),
        PeerResourceType.List => "list of exported services",
        PeerResourceType.Bundle => "trust bundle",
        PeerResourceType.Addresses => "server addresses",
        _ => "resource of an unknown type",
    };
}

/// <summary>A well-formed resource from a peer.</summary>
internal abstract record PeerResource
{
    /// <param name="TrustDomain">The trust domain of the instances' mesh identities; empty if they have none.</param>
    /// <param name="Memory">The estimated memory of the instances once they are stored, in bytes.</param>
    public sealed record Service(string Name, IReadOnlyList<CheckServiceNode> Instances, string TrustDomain, long Memory) : PeerResource;

    public sealed record Listing(IReadOnlyList<string> Names) : PeerResource;

    public sealed record Bundle(PeeringTrustBundle Value) : PeerResource;

    public sealed record Addresses(IReadOnlyList<string> Values) : PeerResource;
}
