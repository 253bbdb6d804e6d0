using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Net.Tls;

/// <summary>Verifies the peer's certificate during one handshake and records the result.</summary>
/// <param name="material">The CAs to trust in this handshake.</param>
/// <param name="demanded">If false, any certificate, or none, is accepted.</param>
/// <param name="name">The name the certificate must carry; null for any.</param>
internal sealed class PeerVerifier(TlsMaterial material, bool demanded, string? name)
{
    private const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    private const string NotTimeValid = "x509: certificate has expired or is not yet valid";
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>True if the issuing CA is trusted for server names, so the certificate's names may be used.</summary>
    private bool _canVerifyServers;
    private DateTimeOffset _now;

    /// <summary>Whether a certificate that is not demanded is still verified, for <see cref="Verified"/>.</summary>
    public bool VerifiesOptional { get; init; }

    /// <summary>The verification error in Go's wording, or null if the peer was accepted.</summary>
    public string? Failure { get; private set; }

    public bool Verified { get; private set; }

    /// <summary>True if the peer is verified and has the server name of the local datacenter.</summary>
    public bool IsOwnServer { get; private set; }

    /// <summary>Returns a chain policy that trusts only the configured CAs and requires the key usage of the peer's role.</summary>
    /// <param name="now">The time at which the peer's certificates must be valid.</param>
    public X509ChainPolicy Policy(bool peerIsServer, DateTimeOffset now)
    {
        X509ChainPolicy policy = ChainPolicies.Create(material.CaCertificates);
        policy.ApplicationPolicy.Add(new Oid(peerIsServer ? ServerAuthentication : ClientAuthentication));
        policy.VerificationTime = now.UtcDateTime;
        _now = now;
        return policy;
    }

    /// <summary>The TLS stream's certificate validation callback.</summary>
    public bool Verify(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (!demanded && !VerifiesOptional) return true;
        string? failure = VerifyCertificate(certificate as X509Certificate2, chain);
        Verified = failure is null;
        if (demanded) Failure = failure;
        return Failure is null;
    }

    private string? VerifyCertificate(X509Certificate2? certificate, X509Chain? chain)
    {
        if (certificate is null || chain is null) return "tls: client didn't provide a certificate";
        if (ChainFailure(chain) is { } failure) return failure;
        List<string> names = _canVerifyServers ? CertificateNames.Read(certificate) : [];
        IsOwnServer = CertificateNames.Matches(names, material.Settings.ServerName(material.Settings.Datacenter));
        if (name is null || CertificateNames.Matches(names, name)) return null;
        return names.Count == 0
            ? $"x509: certificate is not valid for any names, but wanted to match {name}"
            : $"x509: certificate is valid for {string.Join(", ", names)}, not {name}";
    }

    /// <summary>
    /// Validates the chain up to the first trusted certificate. That certificate need not be a root: operators also configure
    /// intermediates, which the system's validation reports as a partial chain or an untrusted root.
    /// </summary>
    private string? ChainFailure(X509Chain chain)
    {
        foreach (X509ChainElement element in chain.ChainElements)
        {
            foreach (X509ChainStatus status in element.ChainElementStatus)
            {
                if ((status.Status & ~NoRoot) != X509ChainStatusFlags.NoError) return Text(status);
            }

            if (!material.IsTrusted(element.Certificate)) continue;
            if (!ChainPolicies.IsValidAt(element.Certificate, _now)) return NotTimeValid;
            _canVerifyServers = material.CanVerifyServers(element.Certificate);
            return null;
        }

        return TlsHandshake.UnknownAuthority;
    }

    private static string Text(X509ChainStatus status) => status.Status switch
    {
        X509ChainStatusFlags.NotTimeValid => NotTimeValid,
        X509ChainStatusFlags.NotValidForUsage => "x509: certificate specifies an incompatible key usage",
        X509ChainStatusFlags.NotSignatureValid => TlsHandshake.UnknownAuthority,
        X509ChainStatusFlags.InvalidBasicConstraints => "x509: certificate is not authorized to sign other certificates",
        _ => $"x509: {status.StatusInformation.TrimEnd()}",
    };
}
