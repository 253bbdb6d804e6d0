using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Text;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>The client's TLS configuration, loaded from PEM files.</summary>
internal sealed class ClientTls
{
    /// <summary>The details of a rejection that <c>doctor</c> recognizes. Each is followed by a time.</summary>
    public const string CaExpired = "the CA expired at", CertificateExpired = "the certificate expired at";

    private const string CaFileSetting = "-ca-file or CONSUL_CACERT";
    private const string CertificateSetting = "-client-cert or CONSUL_CLIENT_CERT";
    private const string KeySetting = "-client-key or CONSUL_CLIENT_KEY";

    private readonly string _serverName;
    private readonly string _certificateFile;
    private readonly bool _verify;

    private ClientTls(ClientSettings settings)
    {
        _serverName = settings.TlsServerName;
        _certificateFile = settings.ClientCert;
        _verify = settings.SslVerify;
        Options = new SslClientAuthenticationOptions
        {
            TargetHost = _serverName,
            RemoteCertificateValidationCallback = Verify,
            AllowTlsResume = false,
        };
    }

    public SslClientAuthenticationOptions Options { get; }

    /// <summary>The reason the agent's certificate was rejected, worded as in Go's TLS library, or null if it was accepted.</summary>
    public string? Rejection { get; private set; }

    /// <summary>
    /// Whether a server name is configured. The HTTP client verifies only the dialed host, so this class must then perform the handshake.
    /// </summary>
    public bool HasOwnName => _serverName.Length > 0;

    /// <summary>
    /// Loads the TLS files. Returns false and an error message on failure. The files are read even for plain HTTP, so a wrong path is
    /// reported immediately.
    /// </summary>
    public static bool TryLoad(ClientSettings settings, out ClientTls tls, out string error)
    {
        tls = new ClientTls(settings);
        if (IsConfigured(settings) && SystemLibraries.CheckOpenSsl() is { } missing)
        {
            error = missing;
            return false;
        }

        return TryLoadRoots(settings, tls.Options, out error) && TryLoadClientCertificate(settings, tls.Options, out error);
    }

    /// <summary>Performs the TLS handshake using the configured server name. The returned stream owns the inner stream.</summary>
    public async Task<Stream> HandshakeAsync(Stream inner, CancellationToken cancellation)
    {
        var stream = new SslStream(inner);
        try
        {
            await stream.AuthenticateAsClientAsync(Options, cancellation);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Names the file and the date if the client certificate or one of its issuers is not valid now; otherwise returns null. Such a
    /// certificate is still sent, because the agent may not require one.
    /// </summary>
    public string? DescribeInvalidCertificate()
    {
        if (Options.ClientCertificateContext is not { } own) return null;
        DateTimeOffset now = DateTimeOffset.UtcNow;
        foreach (X509Certificate2 certificate in own.IntermediateCertificates.Prepend(own.TargetCertificate))
        {
            string subject = $"{(certificate == own.TargetCertificate ? "" : "an issuer of ")}the client certificate {_certificateFile}";
            (DateTimeOffset start, DateTimeOffset expiry) = (Validity.GetStart(certificate), Validity.GetExpiry(certificate));
            if (expiry <= now) return $"{subject} expired at {expiry:u}; renew it, or correct {CertificateSetting}";
            if (now < start) return $"{subject} is not valid before {start:u}; check this host's clock";
        }

        return null;
    }

    private static bool IsConfigured(ClientSettings settings) =>
        settings is not { CaFile: "", CaPath: "", ClientCert: "" }
        || (AgentAddress.TryRead(settings, out AgentAddress address, out _) && address.Scheme == "https");

    private bool Verify(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        Rejection = _verify && errors != SslPolicyErrors.None
            ? VerifyCertificate(certificate as X509Certificate2, chain, errors, GetName(sender))
            : null;
        return Rejection is null;
    }

    private string GetName(object sender) => sender is SslStream { TargetHostName: { Length: > 0 } name } ? name : _serverName;

    private static string VerifyCertificate(X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, string name)
    {
        if (certificate is null) return "tls: received empty certificates message";
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            return chain?.ChainStatus.FirstOrDefault().Status switch
            {
                X509ChainStatusFlags.NotTimeValid => "x509: certificate has expired or is not yet valid" + DescribeExpiry(chain),
                X509ChainStatusFlags.NotValidForUsage => "x509: certificate specifies an incompatible key usage",
                _ => $"x509: certificate signed by unknown authority (set {CaFileSetting} to the cluster's CA certificate)",
            };
        }

        X509SubjectAlternativeNameExtension[] all = [.. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()];
        bool isAddress = IPAddress.TryParse(name, out _);
        string[] names = isAddress
            ? [.. all.SelectMany(static names => names.EnumerateIPAddresses()).Select(static address => address.ToString())]
            : [.. all.SelectMany(static names => names.EnumerateDnsNames())];
        if (names.Length > 0) return $"x509: certificate is valid for {string.Join(", ", names)}, not {name}";
        return isAddress
            ? $"x509: cannot validate certificate for {name} because it doesn't contain any IP SANs"
            : $"x509: certificate is not valid for any names, but wanted to match {name}";
    }

    /// <summary>Names the expired certificate that is nearest to the root. Returns an empty string if none has expired.</summary>
    private static string DescribeExpiry(X509Chain chain)
    {
        for (int i = chain.ChainElements.Count - 1; i >= 0; i--)
        {
            DateTime expiry = chain.ChainElements[i].Certificate.NotAfter.ToUniversalTime();
            if (expiry <= DateTime.UtcNow) return $": {(i == 0 ? CertificateExpired : CaExpired)} {expiry:u}";
        }

        return "";
    }

    private static bool TryLoadRoots(ClientSettings settings, SslClientAuthenticationOptions options, out string error)
    {
        error = "";
        options.CertificateChainPolicy = settings.ChainPolicy ?? ChainPolicies.ForSystem();
        if (settings.CaFile.Length == 0 && settings.CaPath.Length == 0) return true;
        var roots = new X509Certificate2Collection();
        bool single = settings.CaFile.Length > 0;
        string path = single ? settings.CaFile : settings.CaPath;
        string prefix = single ? "Error loading CA File: " : "Error loading CA Directory: ";
        string setting = single ? CaFileSetting : "-ca-path or CONSUL_CAPATH";
        try
        {
            string[] files = single ? [settings.CaFile] : Directory.GetFiles(settings.CaPath);
            foreach (string file in files)
            {
                path = file;
                roots.ImportFromPem(File.ReadAllText(file));
            }
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            error = prefix + GoErrors.File("open", path, ex) + FileRemedy.Describe(ex, path, setting);
            return false;
        }
        catch (CryptographicException)
        {
            error = $"{prefix}Couldn't parse PEM in: {path} (correct {setting})";
            return false;
        }

        if (roots.Count == 0)
        {
            error = $"{prefix}Couldn't parse PEM in: {path} (correct {setting})";
            return false;
        }

        options.CertificateChainPolicy = ChainPolicies.Create(roots);
        return true;
    }

    private static bool TryLoadClientCertificate(ClientSettings settings, SslClientAuthenticationOptions options, out string error)
    {
        error = "";
        if (settings.ClientCert.Length == 0 && settings.ClientKey.Length == 0) return true;
        if (settings.ClientCert.Length == 0 || settings.ClientKey.Length == 0)
        {
            error = $"both client cert and client key must be provided (set {CertificateSetting}, and {KeySetting})";
            return false;
        }

        string path = settings.ClientCert;
        string key = "";
        try
        {
            string certificate = File.ReadAllText(path);
            path = settings.ClientKey;
            key = File.ReadAllText(path);
            if (!PemEncoding.TryFind(certificate, out _)) error = $"tls: failed to find any PEM data in {settings.ClientCert}";
            else if (!PemEncoding.TryFind(key, out _)) error = $"tls: failed to find any PEM data in {path}";
            else Show(WithIssuers(certificate, key), options);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            string setting = path == settings.ClientCert ? CertificateSetting : KeySetting;
            error = GoErrors.File("open", path, ex) + FileRemedy.Describe(ex, path, setting);
        }
        catch (Exception ex) when (PemText.IsKeyError(ex))
        {
            error = key.Contains("ENCRYPTED", StringComparison.Ordinal)
                ? $"tls: the private key in {path} is encrypted; write it without a passphrase"
                : $"tls: {settings.ClientCert} and {path} are not a matching certificate and private key";
        }

        return error.Length == 0;
    }

    private static void Show(SslStreamCertificateContext certificate, SslClientAuthenticationOptions options)
    {
        options.ClientCertificateContext = certificate;
        if (OldRules.AreNeededFor(certificate.TargetCertificate)) OldRules.Apply(options);
    }

    /// <summary>Builds the client certificate chain, including any issuers that follow the leaf in its file.</summary>
    private static SslStreamCertificateContext WithIssuers(string certificate, string key)
    {
        var issuers = new X509Certificate2Collection();
        issuers.ImportFromPem(certificate);
        return PlatformTls.CreateContext(X509Certificate2.CreateFromPem(certificate, key), issuers);
    }
}
