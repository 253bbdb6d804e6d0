namespace Consul.Fast.Daemon.Mesh;

/// <summary>
/// Reserves the DNS names below <c>peering.&lt;trust domain&gt;</c> for servers. Cluster peers send their secrets to any holder of a mesh
/// certificate with such a name.
/// </summary>
internal static class ReservedNames
{
    /// <summary>Returns an error for a DNS name that resembles a URI, or that is reserved, even by a wildcard, for another ID.</summary>
    public static string? Check(SubjectNames names, SpiffeId id)
    {
        // Envoy matches principals against DNS names too, and copies them into x-forwarded-client-cert.
        if (names.DnsNames.FirstOrDefault(static name => name.Contains('/', StringComparison.Ordinal)) is { } uri)
            return $"SPIFFE ID in CSR may not have the DNS name {uri}, which could pass as another identity because it contains a slash";
        string suffix = ".peering." + id.Host;
        string? reserved = names.DnsNames.FirstOrDefault(name => name.TrimEnd('.').EndsWith(suffix, StringComparison.OrdinalIgnoreCase));
        return reserved is null || id is SpiffeServer
            ? null : $"SPIFFE ID in CSR may not have the DNS name {reserved}, which is reserved for the servers' peering certificates";
    }
}
