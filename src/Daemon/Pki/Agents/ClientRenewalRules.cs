using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>
/// Decides which certificate a client may obtain: one with the names of a client certificate that it already holds, even an expired one.
/// It cannot choose any name, and never gets one that identifies a server.
/// </summary>
/// <param name="Domain">The cluster's domain, without a trailing dot.</param>
/// <param name="Servers">The names and addresses of the datacenter's servers.</param>
internal sealed record ClientRenewalRules(
    CaHistory History, string Datacenter, string Domain, IReadOnlyList<(string Name, IPAddress Address)> Servers)
{
    /// <summary>The longest PEM text of a certificate and its intermediates that a request may have.</summary>
    public const int MaxChainLength = 32 * 1024;

    private const string Purpose = "certificate renewal";

    /// <summary>Proves that the holder of a certificate's key requests a certificate for the new key.</summary>
    public static byte[] CreateProof(SigningKey current, byte[] newKey) => Signatures.Sign(current, Purpose, newKey);

    /// <param name="encoded">A DER-encoded SubjectPublicKeyInfo.</param>
    /// <exception cref="CertificateException">The key is malformed.</exception>
    public static PublicKey ReadKey(ReadOnlySpan<byte> encoded)
    {
        try
        {
            return PublicKey.CreateFromSubjectPublicKeyInfo(encoded, out _);
        }
        catch (CryptographicException ex)
        {
            throw new CertificateException($"the new key is malformed: {ex.Message}");
        }
    }

    /// <summary>Returns the names and the key of the new certificate.</summary>
    /// <param name="chain">The client's current certificate and its intermediates.</param>
    /// <param name="newKey">A DER-encoded SubjectPublicKeyInfo.</param>
    /// <exception cref="CertificateException">The request is rejected.</exception>
    public (CertificateNaming Naming, PublicKey Key) Approve(
        string node, IReadOnlyList<X509Certificate2> chain, ReadOnlySpan<byte> newKey, ReadOnlySpan<byte> proof)
    {
        X509Certificate2 current = chain[0];
        if (CertificateChains.FindCa(chain, History.Cas) is null)
            throw new CertificateException("the current certificate was not issued by this cluster's CA");
        if (!Signatures.Verify(current, Purpose, newKey, proof))
            throw new CertificateException("the request is not signed with the key of the current certificate");
        if (CertificateChains.IsCa(current)) throw new CertificateException("a CA certificate cannot be renewed");
        try
        {
            (string[] names, IPAddress[] addresses) = CertificateNaming.ReadNames(current);
            string role = $"client.{Datacenter}.{Domain}";

            // A host with a join token has its name only below the role's name.
            CheckNames(names, addresses, [role, names.Contains($"{node}.{role}", StringComparer.OrdinalIgnoreCase) ? role : node]);
            return (CertificateNaming.CreateAgent(role, names, addresses), ReadKey(newKey));
        }
        catch (CryptographicException ex)
        {
            throw new CertificateException($"the current certificate is malformed: {ex.Message}");
        }
    }

    private void CheckNames(string[] names, IPAddress[] addresses, string[] required)
    {
        var servers = new ServerIdentities(Domain, Servers);
        if (names.FirstOrDefault(servers.IsServerName) is { } name)
            throw new CertificateException($"the name {GoText.Quote(name)} in the current certificate could identify a server");
        if (addresses.FirstOrDefault(servers.IsServerAddress) is { } address)
            throw new CertificateException($"the address {address} in the current certificate belongs to a server");
        if (required.FirstOrDefault(wanted => !names.Contains(wanted, StringComparer.OrdinalIgnoreCase)) is { } missing)
            throw new CertificateException($"the current certificate lacks the name {GoText.Quote(missing)}");
    }
}
