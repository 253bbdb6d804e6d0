using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>Verifies the peer of one mesh connection and records its identity.</summary>
/// <param name="expected">The service identity that the peer must have, or null to accept any.</param>
internal sealed class MeshPeer(SpiffeService? expected)
{
    /// <summary>The reason the peer was rejected, worded as in Consul, or null if it was accepted.</summary>
    public string? Failure { get; private set; }

    /// <summary>The URI SAN (SPIFFE ID) from the peer's certificate.</summary>
    public string Uri { get; private set; } = "";

    public string SerialNumber { get; private set; } = "";

    /// <summary>The certificate validation callback for the TLS stream. Host names are not verified.</summary>
    public bool Verify(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        Failure = VerifyCertificate(certificate as X509Certificate2, chain, errors);
        return Failure is null;
    }

    private string? VerifyCertificate(X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is null) return "tls: no certificates from peer";
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)) return Text(chain);
        try
        {
            if (SubjectNames.From(certificate.Extensions).Uris is not [var uri, ..]) return "connect: invalid leaf certificate";
            Uri = uri;
        }
        catch (CertificateException ex)
        {
            return ex.Message;
        }

        SerialNumber = CertificateText.SerialNumber(certificate);
        if (expected is null) return null;
        bool isExpected = SpiffeId.TryParse(Uri, out SpiffeId? id, out _) && id is SpiffeService service && expected.IsSameService(service);
        return isExpected ? null : $"peer certificate mismatch got {Uri}, want {expected}";
    }

    private static string Text(X509Chain? chain) => chain?.ChainStatus.FirstOrDefault(static one => one.Status != 0).Status switch
    {
        X509ChainStatusFlags.NotTimeValid => "x509: certificate has expired or is not yet valid",
        X509ChainStatusFlags.NotValidForUsage => "x509: certificate specifies an incompatible key usage",
        _ => "x509: certificate signed by unknown authority",
    };
}
