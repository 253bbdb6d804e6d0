using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>
/// Decides which trust domain a peer may claim. Proxies trust a bundle's roots for every identity in its domain, so a peer that claimed
/// the domain of this cluster or of another peer could impersonate its services.
/// </summary>
internal static class PeerTrust
{
    /// <summary>Returns the local trust domain; empty until the CA has been initialized.</summary>
    public static string GetLocalDomain(ClusterState state) =>
        new SpiffeSigning(state.CaConfiguration(watches: null)?.ClusterId ?? "").Host;

    /// <summary>
    /// Returns why a peer's bundle is rejected, or null. Federated datacenters share a domain and its roots, so a later peering may join a
    /// domain, but only with roots that every earlier peering of the domain has.
    /// </summary>
    public static string? CheckBundle(ClusterState state, string peer, PeeringTrustBundle bundle)
    {
        if (CheckNotLocal(state, bundle.TrustDomain) is { } local) return local;
        PeeringTrustBundle? stored = state.TrustBundle(peer, watches: null).Value;
        // The order of the stored bundles says who was first, which a change of domain would falsify.
        bool changesDomain = stored is not null && !IsSame(stored.TrustDomain, bundle.TrustDomain);
        bool isRejected = FindOthers(state, peer, bundle.TrustDomain).Any(other => changesDomain
            || (other.CreateIndex < (stored?.CreateIndex ?? ulong.MaxValue) && Trim(bundle).Except(Trim(other)).Any()));
        return isRejected
            ? $"the trust domain {bundle.TrustDomain} belongs to another peering of the importer, which has other roots" : null;

        static IEnumerable<string> Trim(PeeringTrustBundle bundle) => (bundle.RootPems ?? []).Select(static pem => pem.Trim());
    }

    /// <summary>Returns why a peer's service may not have mesh identities of a domain, or null. It may arrive before the bundle.</summary>
    public static string? CheckService(ClusterState state, string peer, string domain)
    {
        if (domain.Length == 0) return null;
        if (CheckNotLocal(state, domain) is { } local) return local;
        if (state.TrustBundle(peer, watches: null).Value is { } bundle)
            return IsSame(bundle.TrustDomain, domain) ? null : $"the trust domain {domain} is not that of the peer's trust bundle";
        return FindOthers(state, peer, domain).Any() ? $"the trust domain {domain} belongs to another peering of the importer" : null;
    }

    private static string? CheckNotLocal(ClusterState state, string domain) =>
        IsSame(GetLocalDomain(state), domain) ? $"the trust domain {domain} is the importer's own" : null;

    private static IEnumerable<PeeringTrustBundle> FindOthers(ClusterState state, string peer, string domain) =>
        state.TrustBundles(watches: null).Value.Where(other => !IsSame(other.PeerName, peer) && IsSame(other.TrustDomain, domain));

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
