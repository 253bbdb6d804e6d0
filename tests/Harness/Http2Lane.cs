using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Tests.Harness;

/// <summary>
/// Runs the API tests over HTTP/2, which Go clients use on the HTTPS port. When <c>tests/EndToEnd/http2.runsettings</c> enables it, every
/// agent opens an HTTPS port, and <see cref="Agent.Api"/> uses that port.
/// </summary>
internal static class Http2Lane
{
    public const string Variable = "CONSUL_FAST_TEST_HTTP2";

    private static readonly Lazy<X509Certificate2> s_certificate = new(CreateCertificate);

    public static bool IsEnabled { get; } = Environment.GetEnvironmentVariable(Variable) == "1";

    /// <summary>The self-signed certificate of all agents.</summary>
    public static X509Certificate2 Certificate => s_certificate.Value;

    /// <summary>Writes the certificate and its key to the agent's folder, and returns the flags that serve HTTPS with them.</summary>
    public static string[] Configure(string folder, int port)
    {
        string certificateFile = Path.Combine(folder, "http2.pem");
        string keyFile = Path.Combine(folder, "http2-key.pem");
        using ECDsa key = Certificate.GetECDsaPrivateKey()!;
        File.WriteAllText(certificateFile, Certificate.ExportCertificatePem());
        File.WriteAllText(keyFile, key.ExportPkcs8PrivateKeyPem());
        return [$"-https-port={port}", $"-hcl=cert_file = \"{certificateFile}\" key_file = \"{keyFile}\""];
    }

    private static X509Certificate2 CreateCertificate()
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=agent", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(365));
    }
}
