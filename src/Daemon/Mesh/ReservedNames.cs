using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Mesh;

/// <summary>Finds the DNS names that no leaf certificate may have.</summary>
internal static class ReservedNames
{
    /// <summary>Envoy matches principals against a certificate's DNS names too, so such a name could be another service's URI.</summary>
    public static bool ResemblesUri(string name) => name.Contains('/', StringComparison.Ordinal);

    /// <summary>Returns the error for a CSR with these names, or null.</summary>
    public static string? Check(SubjectNames names) => names.DnsNames.FirstOrDefault(ResemblesUri) is { } name
        ? $"SPIFFE ID in CSR may not have the DNS name {GoText.Quote(name)}, whose slash could make it pass as another identity" : null;
}
