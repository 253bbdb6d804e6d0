namespace Consul.Fast.Net.Tls;

/// <summary>What an agent got from the cluster itself, beside what is in its files. All in PEM.</summary>
/// <param name="Certificate">Takes the place of that of the files; empty for none.</param>
/// <param name="Key">The private key for it.</param>
/// <param name="Authorities">Trusted as those of the files.</param>
/// <param name="MeshAuthorities">
/// Trusted too, but not for the names of servers: whoever may have a certificate for a service could choose such a name.
/// </param>
public sealed record AutoConfigCertificates(
    string Certificate, string Key, IReadOnlyList<string> Authorities, IReadOnlyList<string> MeshAuthorities);
