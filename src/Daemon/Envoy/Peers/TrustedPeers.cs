using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Peers;

/// <summary>A cluster peer whose trust bundle is safe to send to Envoy.</summary>
/// <param name="Name">The local name of the peering.</param>
/// <param name="Roots">At least one certificate, as PEM.</param>
internal sealed record TrustedPeer(string Name, string TrustDomain, ValueList<string> Roots);

/// <summary>The cluster peers that a proxy trusts. Peers with the same trust domain have the same roots.</summary>
/// <param name="LocalDomain">The local trust domain, which no peer has.</param>
internal sealed record TrustedPeers(string LocalDomain, ValueList<TrustedPeer> Items)
{
    public static TrustedPeers None { get; } = new("", new([]));

    public bool IsEmpty => Items.Count == 0;

    public IEnumerable<string> Domains => Items.Select(static peer => peer.TrustDomain).Distinct();

    public TrustedPeer? Find(string name) => Items.FirstOrDefault(peer => peer.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the SNI with which each peer connects to a local service.</summary>
    public IEnumerable<string> GetServerNames(string service) =>
        Items.Select(peer => PeeringNames.ExportedSni(service, peer.Name, LocalDomain));
}

/// <summary>
/// Validates trust bundles, which another organization wrote and a Consul server may have stored unchecked. A bundle that Envoy rejects
/// would block the whole listener, and with it every change of intentions.
/// </summary>
/// <param name="Bundles">If this source is rejected, no peer is trusted.</param>
internal sealed record TrustedPeersQuery(MeshQuery<IReadOnlyList<PeeringTrustBundle>> Bundles) : DerivedQuery<TrustedPeers>
{
    private const int DomainLengthMax = 255;

    public override TrustedPeers? Compute(IMeshSnapshot snapshot)
    {
        if (snapshot.IsLoading(Bundles)) return null;
        if (snapshot.Get(Bundles) is not [_, ..] bundles) return TrustedPeers.None;
        if (snapshot.Get(new RootsQuery())?.TrustDomain is not { } localDomain) return null;

        List<TrustedPeer> peers = [];
        foreach (IGrouping<string, PeeringTrustBundle> domain in bundles.GroupBy(static bundle => bundle.TrustDomain))
        {
            // Two datacenters of one organization share a trust domain. Neither may add a root that could impersonate the other.
            string[] roots = [.. domain.Select(ReadRoots).Aggregate(static (common, next) => common.Intersect(next))];
            string? problem = !IsValidDomain(domain.Key) ? "is invalid"
                : domain.Key.Equals(localDomain, StringComparison.OrdinalIgnoreCase) ? "is the local trust domain"
                : roots.Length > 0 ? null
                : domain.Count() > 1 ? "belongs to several peers that have no root in common" : "has no valid root";
            foreach (string name in domain.Select(static bundle => bundle.PeerName))
            {
                if (problem is null) peers.Add(new TrustedPeer(name, domain.Key, new(roots)));
                else snapshot.Warn($"not trusting the peer {name}, because its trust domain {GoText.Quote(domain.Key)} {problem}");
            }
        }

        return new TrustedPeers(localDomain, new(peers.OrderBy(static peer => peer.Name, StringComparer.Ordinal)));
    }

    /// <summary>The excluded characters end the host of a URI, or a part of <c>x-forwarded-client-cert</c>.</summary>
    private static bool IsValidDomain(string domain) => domain.Length is > 0 and <= DomainLengthMax
        && domain.All(static character => character is > ' ' and <= '~' and not ('/' or ',' or ';' or '"'));

    /// <summary>Encodes the certificates again, which drops any other PEM block. A malformed certificate voids the bundle.</summary>
    private static IEnumerable<string> ReadRoots(PeeringTrustBundle bundle)
    {
        X509Certificate2Collection roots = [];
        try
        {
            foreach (string pem in bundle.RootPems ?? []) roots.ImportFromPem(pem);
            return [.. roots.Select(static root => root.ExportCertificatePem()).Distinct()];
        }
        catch (CryptographicException)
        {
            return [];
        }
        finally
        {
            foreach (X509Certificate2 root in roots) root.Dispose();
        }
    }
}
