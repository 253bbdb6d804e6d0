using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Net.Tests.Transport;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Net.Tests.Tls;

/// <summary>Tests the certificate and key file formats that operators generate with other tools.</summary>
public sealed class KeyKindTests : IDisposable
{
    /// <summary>Generated for this test only. Not a real credential.</summary>
    private const string EdwardsCertificate = """
        -----BEGIN CERTIFICATE-----
        MIIBZjCCAQygAwIBAgIUBl8vTNdLKPg8eQWIzIiMBNOir3kwCgYIKoZIzj0EAwIw
        DzENMAsGA1UEAwwEZWNjYTAeFw0yNjEyMjQxNzIwMjVaFw0yNzAyMTIxNzIwMjVa
        MA0xCzAJBgNVBAMMAmVkMCowBQYDK2VwAyEASoKE0avWSqaooFLdLqeLt5JGH2qq
        p6OaTUUj9XlUmE2jdzB1MBQGA1UdEQQNMAuCCWxvY2FsaG9zdDAdBgNVHSUEFjAU
        BggrBgEFBQcDAQYIKwYBBQUHAwIwHQYDVR0OBBYEFL5HStEFbeM9maIwTPX0Ymmc
        1wjyMB8GA1UdIwQYMBaAFIkPgv4jd7Q7AcnNKx0RBoChjDTMMAoGCCqGSM49BAMC
        A0gAMEUCIQDOEY7cDGctrXJePK1DZF8xhDT7gIsAv0dnDvKa027flgIgHMxeG0Yx
        loaZiXeZvor29gE3x3d4wFw+IiHTT4pTW1w=
        -----END CERTIFICATE-----
        """;

    private const string EdwardsKey = """
        -----BEGIN PRIVATE KEY-----
        MC4CAQAwBQYDK2VwBCIEIPlYPbz40QulQcm74rDrna+i3kPqqmIID0lZg2osigrP
        -----END PRIVATE KEY-----
        """;

    /// <summary>The block that OpenSSL writes before a key on a named curve.</summary>
    private const string CurveParameters = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";

    private readonly TestCa _ca = new();
    private readonly X509Certificate2 _server;
    private readonly TlsFiles _files;

    public KeyKindTests()
    {
        _server = _ca.Server();
        _files = TlsFiles.With(_ca, _server);
    }

    public void Dispose()
    {
        _files.Dispose();
        _server.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public void All_PEM_key_formats_are_accepted()
    {
        using ECDsa key = _server.GetECDsaPrivateKey()!;
        string old = key.ExportECPrivateKeyPem();
        foreach (string text in (string[])[old, CurveParameters + old, "Bag Attributes\n  friendlyName: x\n" + key.ExportPkcs8PrivateKeyPem()])
        {
            _files.Write("key.pem", text);
            Assert.True(_files.Load().HasCertificate);
            _files.Write("key.pem", "\uFEFF" + text.ReplaceLineEndings("\r\n"));
            Assert.True(_files.Load().HasCertificate);
        }

        string certificate = _server.ExportCertificatePem().ReplaceLineEndings("\r\n");
        File.WriteAllText(_files.Path("cert.pem"), certificate + "\r\n" + old, new UTF8Encoding(encoderShouldEmitUTF8Identifier: true));
        _files.Write("ca.pem", "\uFEFFa comment\r\n" + _ca.Pem.ReplaceLineEndings("\r\n"));
        Assert.True(_files.Load(s => s with { KeyFile = s.CertFile }).IsMutualCapable);
    }

    [Theory]
    [InlineData(2048, "tls12", SslProtocols.Tls13)]
    [InlineData(1024, "tls12", SslProtocols.Tls13)]
    [InlineData(1024, "tls13", SslProtocols.Tls13)]
    public async Task Rsa_keys_of_any_size_complete_the_handshake(int bits, string version, SslProtocols agreed)
    {
        using RSA key = RSA.Create(bits);
        using X509Certificate2 certificate = Issue(key);
        _files.Write("cert.pem", certificate.ExportCertificatePem());
        foreach (string text in (string[])[key.ExportRSAPrivateKeyPem(), key.ExportPkcs8PrivateKeyPem()])
        {
            _files.Write("key.pem", text);
            var logger = new RecordingLogger();
            TlsSettings settings = _files.Settings() with { MinVersion = version, VerifyIncoming = true };
            TlsSource tls = TlsSource.TryLoad(settings, logger, out string? error) ?? throw new InvalidOperationException(error);
            Assert.Equal(bits < 2048, logger.Lines.Any(line => line.Contains($"bits={bits}", StringComparison.Ordinal)));
            TlsOutcome outcome = await Meeting.GetAsync(tls.ForUpgrade(), tls.ForDatacenter("dc1"));
            Assert.Null(outcome.Failure);
            Assert.Equal(agreed, outcome.Info!.Protocol);
            await outcome.Stream!.DisposeAsync();
        }
    }

    /// <summary>An operator configures an old TLS version because a peer supports nothing newer.</summary>
    [Fact]
    public async Task Old_TLS_version_is_negotiated_when_configured()
    {
        TlsSource old = _files.Load(static s => s with { MinVersion = "tls10" });
        TlsHandshake client = old.ForDatacenter("dc1");
#pragma warning disable SYSLIB0039, CA5397
        client.Client!.EnabledSslProtocols = SslProtocols.Tls11;
        TlsOutcome outcome = await Meeting.GetAsync(old.ForUpgrade(), client);
        Assert.Null(outcome.Failure);
        Assert.Equal(SslProtocols.Tls11, outcome.Info!.Protocol);
#pragma warning restore SYSLIB0039, CA5397
        await outcome.Stream!.DisposeAsync();
    }

    [Fact]
    public void Ed25519_key_is_rejected_with_a_suggested_fix()
    {
        _files.Write("cert.pem", EdwardsCertificate);
        _files.Write("key.pem", EdwardsKey);
        Assert.Null(TlsSource.TryLoad(_files.Settings(), NullLogger.Instance, out string? error));
        Assert.Equal(
            "Failed to load cert/key pair: tls: certificates with Ed25519 keys are not supported on this platform (set cert_file and key_file "
            + "to one with an ECDSA or RSA key, as \"tls cert create\" makes it)",
            error);
    }

    [Fact]
    public void Encrypted_key_is_rejected_with_a_suggested_fix()
    {
        using ECDsa key = _server.GetECDsaPrivateKey()!;
        var way = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);
        _files.Write("key.pem", key.ExportEncryptedPkcs8PrivateKeyPem("secret", way));
        Assert.Null(TlsSource.TryLoad(_files.Settings(), NullLogger.Instance, out string? error));
        Assert.Equal(
            "Failed to load cert/key pair: tls: the private key is encrypted (write the file of key_file without a passphrase)", error);
    }

    /// <summary>A CA certificate renewed with the same key validates the certificates issued under the old CA certificate.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Renewed_CA_validates_previously_issued_certificates(bool sendsOld)
    {
        using ECDsa key = _ca.Certificate.GetECDsaPrivateKey()!;
        var request = new CertificateRequest(_ca.Certificate.SubjectName, key, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in _ca.Certificate.Extensions) request.CertificateExtensions.Add(extension);
        using X509Certificate2 renewed = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90));
        if (sendsOld) _files.Write("cert.pem", _server.ExportCertificatePem() + "\n" + _ca.Pem);
        TlsSource theirs = _files.Load();
        _files.Write("ca.pem", renewed.ExportCertificatePem());
        TlsSource ours = _files.Load(static s => s with { VerifyServerHostname = true });
        TlsOutcome outcome = await Meeting.GetAsync(theirs.ForUpgrade(), ours.ForDatacenter("dc1"));
        Assert.Null(outcome.Failure);
        Assert.True(outcome.Info!.PeerVerified);
        await outcome.Stream!.DisposeAsync();
    }

    private X509Certificate2 Issue(RSA key)
    {
        var request = new CertificateRequest("CN=server", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("server.dc1.consul");
        request.CertificateExtensions.Add(names.Build());
        using ECDsa issuer = _ca.Certificate.GetECDsaPrivateKey()!;
        return request.Create(
            _ca.Certificate.SubjectName, X509SignatureGenerator.CreateForECDsa(issuer), DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1), [1, 2, 3]);
    }
}
