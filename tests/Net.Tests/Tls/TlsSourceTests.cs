using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tests.Transport;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Net.Tests.Tls;

public sealed class TlsSourceTests : IDisposable
{
    private readonly TestCa _ca = new();
    private readonly X509Certificate2 _certificate;
    private readonly TlsFiles _files;

    public TlsSourceTests()
    {
        _certificate = _ca.Server();
        _files = TlsFiles.With(_ca, _certificate);
    }

    public void Dispose()
    {
        _files.Dispose();
        _certificate.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public void Empty_context_has_all_TLS_features_disabled()
    {
        Assert.False(TlsSource.None.HasCertificate);
        Assert.False(TlsSource.None.IsMutualCapable);
        Assert.False(TlsSource.None.VerifiesIncoming);
        Assert.False(TlsSource.None.DialsTls);
        Assert.False(TlsSource.None.DemandsServersForRaft);
    }

    [Fact]
    public void Verify_settings_take_effect()
    {
        TlsSource plain = _files.Load();
        Assert.True(plain.HasCertificate && plain.IsMutualCapable);
        Assert.False(plain.VerifiesIncoming || plain.DialsTls || plain.DemandsServersForRaft);
        Assert.True(_files.Load(static s => s with { VerifyIncoming = true }).VerifiesIncoming);
        Assert.True(_files.Load(static s => s with { VerifyIncomingRpc = true }).VerifiesIncoming);
        Assert.False(_files.Load(static s => s with { VerifyIncomingHttps = true }).VerifiesIncoming);
        Assert.True(_files.Load(static s => s with { VerifyOutgoing = true }).DialsTls);
        Assert.True(_files.Load(static s => s with { VerifyServerHostname = true }).DialsTls);
        Assert.True(_files.Load(static s => s with { VerifyServerHostname = true, VerifyIncoming = true }).DemandsServersForRaft);
        Assert.False(_files.Load(static s => s with { CaFile = "" }).IsMutualCapable);
    }

    [Fact]
    public void Invalid_settings_have_clear_error_messages()
    {
        TlsSettings all = _files.Settings();
        Fails(all with { CaFile = "", VerifyOutgoing = true }, "VerifyOutgoing set, and no CA certificate provided! (set ca_file or ca_path)");
        Fails(all with { CaFile = "", VerifyServerHostname = true }, "VerifyOutgoing set, and no CA certificate provided! (set ca_file or ca_path)");
        Fails(all with { CaFile = "", VerifyIncoming = true }, "VerifyIncoming set but no CA certificates were provided (set ca_file or ca_path)");
        const string NeedsPair = "VerifyIncoming requires either a Cert and Key pair in the configuration file, or auto_encrypt/auto_config be enabled "
            + "(set cert_file and key_file)";
        Fails(all with { CertFile = "", KeyFile = "", VerifyIncomingRpc = true }, NeedsPair);
        Fails(all with { KeyFile = "", VerifyIncomingHttps = true }, NeedsPair);
        Fails(all with { CaFile = "", VerifyIncomingHttps = true, HttpsKeys = ["ca_path"] },
            "VerifyIncoming set but no CA certificates were provided (set ca_file or tls.https.ca_path)");
        Fails(all with { MinVersion = "tls9" }, "TLSMinVersion: value tls9 not supported, please specify one of [tls10, tls11, tls12, tls13]");
        Fails(all with { CipherSuites = ["TLS_NO_SUCH"] }, "unsupported cipher \"TLS_NO_SUCH\"");
    }

    [Fact]
    public void Unusable_files_have_clear_error_messages()
    {
        TlsSettings all = _files.Settings();
        string none = _files.Path("none.pem");
        string junk = _files.Write("junk.pem", "junk");
        using X509Certificate2 other = _ca.Client();
        string otherKey = _files.Write("other-key.pem", TlsFiles.GetKey(other));
        Fails(all with { CaFile = none }, $"Error loading from {none}: open {none}: no such file or directory (correct ca_file)");
        Fails(all with { CaFile = junk }, $"failed to parse PEM {junk} (correct ca_file)");
        Fails(all with { CertFile = none }, $"Failed to load cert/key pair: open {none}: no such file or directory (correct cert_file)");
        Fails(all with { KeyFile = none }, $"Failed to load cert/key pair: open {none}: no such file or directory (correct key_file)");
        Fails(all with { CertFile = junk }, "Failed to load cert/key pair: tls: failed to find any PEM data in certificate input (correct cert_file)");
        Fails(all with { KeyFile = junk }, "Failed to load cert/key pair: tls: failed to find any PEM data in key input (correct key_file)");
        Fails(all with { KeyFile = otherKey }, "Failed to load cert/key pair: tls: private key does not match public key "
            + "(cert_file and key_file belong to different certificates)");
        string broken = _files.Write("broken.pem", "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n");
        TlsSource? context = TlsSource.TryLoad(all with { KeyFile = broken }, NullLogger.Instance, out string? error);
        Assert.Null(context);
        Assert.StartsWith("Failed to load cert/key pair: tls: ", error, StringComparison.Ordinal);
    }

    [Fact]
    public void All_CAs_in_the_CA_path_are_loaded()
    {
        using var second = new TestCa("Second CA");
        string directory = Directory.CreateDirectory(_files.Path("authorities")).FullName;
        TlsSettings settings = _files.Settings() with { CaFile = "", CaPath = directory };
        Fails(settings, "Error loading from CAPath: no CAs found (correct ca_path)");
        File.WriteAllText(Path.Combine(directory, "one.pem"), "a comment\n" + _ca.Pem + TlsFiles.GetKey(_certificate));
        string below = Directory.CreateDirectory(Path.Combine(directory, "below")).FullName;
        File.WriteAllText(Path.Combine(below, "two.pem"), "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n" + second.Pem);
        Assert.NotNull(TlsSource.TryLoad(settings, NullLogger.Instance, out string? error));
        Assert.Null(error);
        string removed = _files.Path("gone");
        Fails(settings with { CaPath = removed }, $"lstat {removed}: no such file or directory (correct ca_path)");
    }

    [Fact]
    public void Certificate_without_a_key_is_ignored_with_a_warning()
    {
        var logger = new RecordingLogger();
        TlsSource context = TlsSource.TryLoad(_files.Settings() with { KeyFile = "" }, logger, out _)!;
        Assert.False(context.HasCertificate);
        Assert.Contains(logger.Lines, static line => line.Contains("Only one of cert_file and key_file"));
    }

    [Fact]
    public void A_reload_that_fails_changes_nothing()
    {
        TlsSource context = _files.Load();
        SslStreamCertificateContext? before = context.ForUpgrade().Server!.ServerCertificateContext;
        Assert.False(context.TryReload(context.Settings with { MinVersion = "old", VerifyIncoming = true }, out string? error));
        Assert.StartsWith("TLSMinVersion", error, StringComparison.Ordinal);
        File.Delete(_files.Path("ca.pem"));
        Assert.False(context.TryReload(out _));
        Assert.Same(before, context.ForUpgrade().Server!.ServerCertificateContext);
        Assert.False(context.VerifiesIncoming);
        Assert.Equal("tls12", context.Settings.MinVersion);
    }

    [Fact]
    public void A_reload_changes_settings_too()
    {
        TlsSource context = _files.Load();
        Assert.True(context.TryReload(context.Settings with { VerifyIncoming = true, MinVersion = "tls13" }, out string? error), error);
        Assert.True(context.VerifiesIncoming);
        Assert.True(context.ForUpgrade().Server!.ClientCertificateRequired);
        Assert.Equal(SslProtocols.Tls13, context.ForDatacenter("dc1").Client!.EnabledSslProtocols);
    }

    [Fact]
    public void Multiple_contexts_reload_atomically()
    {
        TlsSource first = _files.Load(), second = _files.Load();
        Assert.False(TlsSource.TryReload(
            [(first, first.Settings with { VerifyIncoming = true }), (second, second.Settings with { MinVersion = "old" })], out string? error));
        Assert.StartsWith("TLSMinVersion", error, StringComparison.Ordinal);
        Assert.False(first.VerifiesIncoming);
        Assert.True(TlsSource.TryReload([(first, first.Settings with { VerifyIncoming = true }), (second, second.Settings)], out _));
        Assert.True(first.VerifiesIncoming);
    }

    [Fact]
    public void Changes_to_certificate_key_and_CA_files_are_detected()
    {
        string directory = Directory.CreateDirectory(_files.Path("authorities")).FullName;
        string ca = Path.Combine(directory, "one.pem");
        File.WriteAllText(ca, _ca.Pem);
        TlsSource context = _files.Load(s => s with { CaFile = "", CaPath = directory });
        Assert.False(context.HaveFilesChanged(out string before));
        foreach (string path in (string[])[_files.Path("cert.pem"), _files.Path("key.pem"), ca])
        {
            string text = File.ReadAllText(path);
            File.WriteAllText(path, text + "\n");
            Assert.True(context.HaveFilesChanged(out string changed));
            Assert.NotEqual(before, changed);
            File.WriteAllText(path, text);
            Assert.False(context.HaveFilesChanged(out _));
        }

        File.WriteAllText(Path.Combine(directory, "two.pem"), _ca.Pem);
        Assert.True(context.HaveFilesChanged(out _));
        Assert.True(context.TryReload(out _));
        Assert.False(context.HaveFilesChanged(out _));
    }

    [Fact]
    public void Https_has_its_own_verify_incoming_setting()
    {
        Assert.False(_files.Load(static s => s with { VerifyIncomingRpc = true }).ForHttps().Server!.ClientCertificateRequired);
        Assert.True(_files.Load(static s => s with { VerifyIncomingHttps = true }).ForHttps().Server!.ClientCertificateRequired);
        Assert.True(_files.Load(static s => s with { VerifyIncoming = true }).ForHttps().Server!.ClientCertificateRequired);
    }

    [Fact]
    public void SNI_is_sent_only_with_hostname_verification()
    {
        Assert.Equal("", _files.Load(static s => s with { VerifyOutgoing = true }).ForDatacenter("dc2").Client!.TargetHost);
        TlsSource strict = _files.Load(static s => s with { VerifyServerHostname = true, Domain = "corp.example." });
        Assert.Equal("server.dc2.corp.example", strict.ForDatacenter("dc2").Client!.TargetHost);
    }

    [Theory]
    [InlineData("tls12", "tls12", SslProtocols.Tls13)]
    [InlineData("tls13", "tls12", SslProtocols.Tls13)]
    public async Task TLS_version_is_negotiated(string ours, string theirs, SslProtocols agreed)
    {
        TlsSource server = _files.Load(s => s with { MinVersion = theirs });
        TlsOutcome outcome = await MeetAsync(server, _files.Load(s => s with { MinVersion = ours }));
        Assert.Equal(agreed, outcome.Info!.Protocol);
        await outcome.Stream!.DisposeAsync();
    }

    [Fact]
    public async Task Cipher_suites_do_not_apply_to_TLS_1_3()
    {
        TlsSource listed = _files.Load(static s => s with { CipherSuites = ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"] });
        TlsOutcome outcome = await MeetAsync(listed, _files.Load(static s => s with { VerifyOutgoing = true }));
        Assert.Equal(SslProtocols.Tls13, outcome.Info!.Protocol);
        await outcome.Stream!.DisposeAsync();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Intermediates_are_sent_and_can_be_trust_anchors(bool trustIntermediate, bool sendRoot)
    {
        using var intermediate = new TestCa("Intermediate", _ca);
        using X509Certificate2 leaf = intermediate.Server();
        using TlsFiles theirs = TlsFiles.With(_ca, leaf, intermediate.Pem + (sendRoot ? _ca.Pem : ""));
        using TlsFiles ours = TlsFiles.With(trustIntermediate ? intermediate : _ca, leaf);
        TlsOutcome outcome = await MeetAsync(theirs.Load(), ours.Load(static s => s with { VerifyServerHostname = true }));
        Assert.Null(outcome.Failure);
        Assert.True(outcome.Info!.PeerVerified);
        await outcome.Stream!.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_trusted_intermediate_does_not_vouch_for_a_forged_signature(bool sendRoot)
    {
        using var intermediate = new TestCa("Intermediate", _ca);
        using ECDsa forger = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 leaf = intermediate.Issue("server", ["server.dc1.consul"], forger: forger);
        using TlsFiles theirs = TlsFiles.With(_ca, leaf, intermediate.Pem + (sendRoot ? _ca.Pem : ""));
        using TlsFiles ours = TlsFiles.With(intermediate, _certificate);
        TlsOutcome outcome = await MeetAsync(theirs.Load(), ours.Load(static s => s with { VerifyServerHostname = true }));
        Assert.Equal("x509: certificate signed by unknown authority", outcome.Failure);
    }

    [Fact]
    public async Task A_sibling_of_a_trusted_intermediate_is_not_trusted()
    {
        using var trusted = new TestCa("Trusted", _ca);
        using var sibling = new TestCa("Sibling", _ca);
        using X509Certificate2 leaf = sibling.Server();
        using TlsFiles theirs = TlsFiles.With(_ca, leaf, sibling.Pem + _ca.Pem);
        using TlsFiles ours = TlsFiles.With(trusted, _certificate);
        TlsOutcome outcome = await MeetAsync(theirs.Load(), ours.Load(static s => s with { VerifyServerHostname = true }));
        Assert.Equal("x509: certificate signed by unknown authority", outcome.Failure);
    }

    private static void Fails(TlsSettings settings, string text)
    {
        Assert.Null(TlsSource.TryLoad(settings, NullLogger.Instance, out string? error));
        Assert.Equal(text, error);
    }

    /// <summary>Runs a handshake over a loopback socket and returns the client's outcome.</summary>
    private static Task<TlsOutcome> MeetAsync(TlsSource server, TlsSource client) =>
        Meeting.GetAsync(server.ForUpgrade(), client.ForDatacenter("dc1"));
}
