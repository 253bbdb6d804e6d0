namespace Consul.Fast.Net.Tls;

/// <summary>PEM certificates that an agent received from the cluster, in addition to those in its configured files.</summary>
/// <param name="Certificate">Replaces the configured certificate; empty for none.</param>
/// <param name="Key">The certificate's private key.</param>
/// <param name="CaCertificates">CAs that are trusted like the configured CAs.</param>
/// <param name="MeshCaCertificates">
/// Connect CAs. Trusted, but not for server names, because anyone who can obtain a service certificate could choose such a name.
/// </param>
public sealed record AutoConfigCertificates(
    string Certificate, string Key, IReadOnlyList<string> CaCertificates, IReadOnlyList<string> MeshCaCertificates);
