namespace Consul.Fast.Daemon.Mesh;

/// <summary>
/// Reserves the DNS names below <c>peering.&lt;trust domain&gt;</c> for servers. Cluster peers send their secrets to any holder of a mesh
/// certificate with such a name.
/// </summary>
internal static class ReservedNames
{
    /// <summary>Returns an error if a name is reserved, which includes wildcards, and the ID is not a server's.</summary>
    public static string? Check(SubjectNames names, SpiffeId id)
    {
        string suffix = ".peering." + id.Host;
        string? reserved = names.DnsNames.FirstOrDefault(name => name.TrimEnd('.').EndsWith(suffix, StringComparison.OrdinalIgnoreCase));
        return reserved is null || id is SpiffeServer
            ? null : $"SPIFFE ID in CSR may not have the DNS name {reserved}, which is reserved for the servers' peering certificates";
    }
}
