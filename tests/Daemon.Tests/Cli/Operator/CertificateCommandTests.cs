using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>
/// Tests the <c>tls</c> commands. They write files relative to the current directory, so the names used here include a path.
/// </summary>
public sealed class CertificateCommandTests : IDisposable
{
    private const string Warning = """
        ==> WARNING: Server Certificates grants authority to become a
            server and access all state in the cluster including root keys
            and all ACL tokens. Do not distribute them to production hosts
            that are not server nodes. Store them as securely as CA keys.

        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("certificates-");
    private readonly string _domain;
    private readonly string _datacenter;

    public CertificateCommandTests()
    {
        _domain = Path.Combine(_folder.FullName, "consul");
        _datacenter = Path.Combine(_folder.FullName, "dc1");
    }

    private string Ca => $"{_domain}-agent-ca.pem";

    private string CaKey => $"{_domain}-agent-ca-key.pem";

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Ca_create_does_not_overwrite_an_existing_ca()
    {
        CliRun run = await CliRun.Create("tls", "ca", "create", $"-domain={_domain}", "-days=10");
        Assert.Equal((0, $"==> Saved {Ca}\n==> Saved {CaKey}\n", ""), (run.Exit, run.Out, run.Error));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(CaKey));
        using X509Certificate2 made = X509CertificateLoader.LoadCertificateFromFile(Ca);
        Assert.StartsWith("CN=Consul Agent CA ", made.Subject, StringComparison.Ordinal);
        Assert.Equal(10, (made.NotAfter - made.NotBefore).TotalDays);
        Assert.StartsWith("-----BEGIN EC PRIVATE KEY-----\n", File.ReadAllText(CaKey), StringComparison.Ordinal);
        run = await CliRun.Create("tls", "ca", "create", $"-domain={_domain}");
        Assert.Equal((1, "", $"{Ca} already exists.\n"), (run.Exit, run.Out, run.Error));
    }

    [Theory]
    [InlineData("server", "DNS Name=x.test, DNS Name=n1.server.#, DNS Name=server.#, DNS Name=localhost, IP Address=10.0.0.1, IP Address=127.0.0.1", 2)]
    [InlineData("client", "DNS Name=x.test, DNS Name=client.#, DNS Name=localhost, IP Address=10.0.0.1, IP Address=127.0.0.1", 2)]
    [InlineData("cli", "DNS Name=cli.#, DNS Name=localhost, IP Address=10.0.0.1", 0)]
    public async Task Certificate_has_the_names_of_its_kind(string kind, string names, int uses)
    {
        await CreateCaAsync();
        string[] node = kind == "server" ? ["-node=n1"] : [];
        // The directory that redirects the output files also ends up in the certificate's names.
        string old = Directory.GetCurrentDirectory();
        CliRun run = await CliRun.Create(
            ["tls", "cert", "create", $"-{kind}", $"-ca={Ca}", $"-key={CaKey}", $"-dc={_datacenter}", "-domain=corp",
                "-additional-dnsname=x.test", "-additional-ipaddress=10.0.0.1", .. node]);
        Assert.Equal(old, Directory.GetCurrentDirectory());
        string prefix = $"{_datacenter}-{kind}-corp-0";
        string expected = $"{(kind == "server" ? Warning : "")}==> Using {Ca} and {CaKey}\n==> Saved {prefix}.pem\n==> Saved {prefix}-key.pem\n";
        Assert.Equal((0, expected, ""), (run.Exit, run.Out, run.Error));
        using X509Certificate2 made = X509Certificate2.CreateFromPemFile($"{prefix}.pem", $"{prefix}-key.pem");
        string location = $"{_datacenter}.corp";
        X509Extension own = made.Extensions.First(static one => one.Oid!.Value == "2.5.29.17");
        Assert.Equal(names.Replace("#", location, StringComparison.Ordinal).Replace("DNS Name=", "DNS:", StringComparison.Ordinal)
            .Replace("IP Address=", "IP Address:", StringComparison.Ordinal), own.Format(false));
        Assert.Equal(uses, made.Extensions.OfType<X509EnhancedKeyUsageExtension>().Sum(static one => one.EnhancedKeyUsages.Count));
    }

    [Fact]
    public async Task Renewed_certificate_keeps_its_names_and_is_saved_to_a_new_file()
    {
        await CreateCaAsync();
        string prefix = await MakeCertificateAsync();
        string[] renew = ["tls", "cert", "renew", $"-ca={Ca}", $"-key={CaKey}"];
        CliRun run = await CliRun.Create([.. renew, "-days=5", $"{prefix}-0.pem"]);
        Assert.Equal((0, $"==> Using {Ca} and {CaKey}\n==> Saved {prefix}-1.pem\n==> Saved {prefix}-1-key.pem\n", ""), (run.Exit, run.Out, run.Error));
        run = await CliRun.Create([.. renew, "-same-key", $"{prefix}-0.pem"]);
        Assert.Equal(0, run.Exit);
        using X509Certificate2 old = X509Certificate2.CreateFromPemFile($"{prefix}-0.pem", $"{prefix}-0-key.pem");
        using X509Certificate2 renewed = X509Certificate2.CreateFromPemFile($"{prefix}-1.pem", $"{prefix}-1-key.pem");
        using X509Certificate2 retained = X509Certificate2.CreateFromPemFile($"{prefix}-2.pem", $"{prefix}-2-key.pem");
        Assert.Equal(5, (renewed.NotAfter - renewed.NotBefore).TotalDays);
        Assert.Equal((false, true), (GetKey(old) == GetKey(renewed), GetKey(old) == GetKey(retained)));
        foreach (string id in (string[])["2.5.29.15", "2.5.29.17", "2.5.29.19", "2.5.29.37"])
        {
            Assert.Equal(Extension(old, id), Extension(renewed, id));
            Assert.Equal(Extension(old, id), Extension(retained, id));
        }

        Assert.Equal(3, new[] { old, renewed, retained }.Select(static one => one.SerialNumber).Distinct().Count());
    }

    [Fact]
    public async Task Ca_with_an_rsa_key_can_sign()
    {
        using RSA key = RSA.Create(2048);
        var request = new CertificateRequest("CN=Old", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using X509Certificate2 ca = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        File.WriteAllText(Ca, ca.ExportCertificatePem());
        foreach (string form in (string[])[key.ExportRSAPrivateKeyPem(), key.ExportPkcs8PrivateKeyPem()])
        {
            File.WriteAllText(CaKey, form);
            CliRun run = await CliRun.Create("tls", "cert", "create", "-client", $"-ca={Ca}", $"-key={CaKey}", $"-dc={_datacenter}");
            Assert.Equal(0, run.Exit);
            Assert.StartsWith("==> WARNING: the CA expires before the certificate, at ", run.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Invalid_request_is_rejected_with_the_reason_and_writes_no_file()
    {
        CliRun made = await CliRun.Create("tls", "ca", "create", $"-domain={_domain}", "-name-constraint", "-additional-name-constraint=corp.test", "-cluster-id=Aa");
        Assert.Equal(0, made.Exit);
        using var stranger = new TestCa();
        string otherKey = Path.Combine(_folder.FullName, "other.pem");
        File.WriteAllText(otherKey, TlsFiles.GetKey(stranger.Certificate));
        (string Flags, string Error)[] cases =
        [
            ("-server -ca=", "Please provide the ca"),
            ("-server -key=", "Please provide the key"),
            ("", "Please provide either -server, -client, or -cli"),
            ("-server -client", "Please provide either -server, -client, or -cli"),
            ("-client -node=x", "-node requires -server"),
            ("-client -ca=/none", "Error reading CA: open /none: no such file or directory"),
            ("-client -key=/none", "Error reading CA key: open /none: no such file or directory"),
            ($"-client -key={Ca}", "unknown PEM block type for signing key: CERTIFICATE"),
            ($"-client -key={otherKey}", "failed to create certificate: x509: provided PrivateKey doesn't match parent's PublicKey"),
            ("-client -additional-ipaddress=zz", "-additional-ipaddress: \"zz\" is not an IP address"),
            ("-client -domain=corp.test -days=0", "-days must be between 1 and "),
            ("-client -domain=corp.test -additional-dnsname=evil.test", "x509: a root or intermediate certificate is not authorized to sign "
                + "for this name: DNS name \"evil.test\" is not permitted by any constraint"),
        ];
        int files = _folder.GetFiles().Length;
        foreach ((string flags, string error) in cases)
        {
            CliRun run = await CliRun.Create(
                ["tls", "cert", "create", $"-ca={Ca}", $"-key={CaKey}", $"-dc={_datacenter}",
                    .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
            Assert.Equal(1, run.Exit);
            Assert.StartsWith(error, run.Error, StringComparison.Ordinal);
        }

        CliRun renewed = await CliRun.Create("tls", "cert", "renew", $"-ca={Ca}", $"-key={CaKey}", Ca);
        Assert.Equal((1, $"{Ca} is a CA certificate; only the certificates that it signs can be renewed\n"), (renewed.Exit, renewed.Error));
        Assert.Equal(files, _folder.GetFiles().Length);
    }

    private async Task CreateCaAsync() => Assert.Equal(0, (await CliRun.Create("tls", "ca", "create", $"-domain={_domain}")).Exit);

    private async Task<string> MakeCertificateAsync()
    {
        CliRun run = await CliRun.Create("tls", "cert", "create", "-server", $"-ca={Ca}", $"-key={CaKey}", $"-dc={_datacenter}");
        Assert.Equal(0, run.Exit);
        return $"{_datacenter}-server-consul";
    }

    private static string GetKey(X509Certificate2 certificate) => certificate.GetPublicKeyString();

    private static string Extension(X509Certificate2 certificate, string id) =>
        Convert.ToHexString(certificate.Extensions.First(one => one.Oid!.Value == id).RawData);
}
