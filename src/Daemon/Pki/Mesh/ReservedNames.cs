using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>Finds the DNS names that a leaf certificate may not have.</summary>
internal static class ReservedNames
{
    /// <summary>Envoy matches principals against a certificate's DNS names too, so such a name could be another service's URI.</summary>
    public static bool ResemblesUri(string name) => name.Contains('/', StringComparison.Ordinal);

    /// <summary>Returns the error for a CSR with these names, or null.</summary>
    public static string? Check(SubjectNames names, SpiffeId id)
    {
        if (names.DnsNames.FirstOrDefault(ResemblesUri) is { } uri)
            return $"SPIFFE ID in CSR may not have the DNS name {GoText.Quote(uri)}, whose slash could make it pass as another identity";
        // Cluster peers send their secrets to any holder of a mesh certificate with such a name, even a wildcard.
        string suffix = ".peering." + id.Host;
        string? reserved = names.DnsNames.FirstOrDefault(name => name.TrimEnd('.').EndsWith(suffix, StringComparison.OrdinalIgnoreCase));
        return reserved is null || id is SpiffeServer
            ? null : $"SPIFFE ID in CSR may not have the DNS name {reserved}, which is reserved for the servers' peering certificates";
    }
}
