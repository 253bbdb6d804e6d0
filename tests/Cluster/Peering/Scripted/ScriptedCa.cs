using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>A mesh CA like Consul's built-in one: P-256, with a server certificate that has an empty subject.</summary>
internal sealed class ScriptedCa
{
    private const string ServerUse = "1.3.6.1.5.5.7.3.1", ClientUse = "1.3.6.1.5.5.7.3.2";

    public ScriptedCa(string trustDomain)
    {
        TrustDomain = trustDomain;
        using ECDsa rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256), serverKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN=pri-{Guid.NewGuid():N}.consul.ca", rootKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(CreateNames($"spiffe://{trustDomain}"));
        DateTimeOffset start = DateTimeOffset.UtcNow.AddHours(-1);
        using X509Certificate2 root = request.CreateSelfSigned(start, start.AddDays(30));
        Pem = root.ExportCertificatePem() + "\n";

        request = new CertificateRequest(new X500DistinguishedName(""), serverKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ServerUse), new Oid(ClientUse)], critical: false));
        request.CertificateExtensions.Add(CreateNames($"spiffe://{trustDomain}/agent/server/dc/dc-east", ServerName));
        using X509Certificate2 server = request.Create(root, start, start.AddDays(3), [1]);
        Server = SslStreamCertificateContext.Create(server.CopyWithPrivateKey(serverKey), null, offline: true);
    }

    public string TrustDomain { get; }

    public string ServerName => $"server.dc-east.peering.{TrustDomain}";

    public string Pem { get; }

    /// <summary>The certificate of the servers in the datacenter <c>dc-east</c>.</summary>
    public SslStreamCertificateContext Server { get; }

    private static X509Extension CreateNames(string uri, string? dnsName = null)
    {
        var names = new SubjectAlternativeNameBuilder();
        if (dnsName is not null) names.AddDnsName(dnsName);
        names.AddUri(new Uri(uri));
        return names.Build(critical: dnsName is not null);
    }
}
