using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tls;

/// <summary>A loaded set of certificates and the settings it was loaded from. Immutable; replaced as a whole.</summary>
internal sealed class TlsMaterial
{
    private TlsMaterial(TlsSettings settings, X509Certificate2Collection caCertificates, SslStreamCertificateContext? certificate)
    {
        Settings = settings;
        CaCertificates = caCertificates;
        Certificate = certificate;
        Protocols = PlatformTls.Restrict(TlsVersions.From(settings.MinVersion));
    }

    public TlsSettings Settings { get; }

    public X509Certificate2Collection CaCertificates { get; }

    /// <summary>The local certificate with its intermediates; null if none is configured.</summary>
    public SslStreamCertificateContext? Certificate { get; }

    public SslProtocols Protocols { get; }

    public CipherSuitesPolicy? Ciphers { get; private init; }

    public EncryptionPolicy Encryption { get; private init; }

    /// <summary>The number of leading CAs that are the cluster's own. The rest are Connect CAs.</summary>
    public int LocalCaCount { get; private init; }

    /// <summary>The files' fingerprint, taken before they were loaded.</summary>
    public string Fingerprint { get; private init; } = "";

    /// <summary>Loads the files and checks that they satisfy the settings. The error is meant for the operator.</summary>
    public static bool TryLoad(TlsSettings settings, out TlsMaterial? material, out string? error)
    {
        material = null;
        var files = new PemFiles(settings);
        string fingerprint = files.Fingerprint();
        X509Certificate2? certificate = null;
        var others = new X509Certificate2Collection();
        bool hasPair = (settings.CertFile.Length > 0 && settings.KeyFile.Length > 0)
            || settings.AutoConfigCertificates is { Certificate.Length: > 0 };
        error = null;
        if (hasPair && !files.TryLoadKeyPair(out certificate, others, out error)) return false;
        var caCertificates = new X509Certificate2Collection();
        if (!files.TryLoadCaCertificates(caCertificates, out error)) return false;
        var mesh = new X509Certificate2Collection();
        foreach (string pem in settings.AutoConfigCertificates?.CaCertificates ?? []) caCertificates.ImportFromPem(pem);
        foreach (string pem in settings.AutoConfigCertificates?.MeshCaCertificates ?? []) mesh.ImportFromPem(pem);
        int own = caCertificates.Count;
        caCertificates.AddRange(mesh);
        error = Contradiction(settings, caCertificates.Count > 0, hasPair || settings.AwaitsCertificate);
        if (error is not null) return false;
        bool isOld = TlsVersions.HasOld(settings.MinVersion) || (certificate is not null && OldRules.AreNeededFor(certificate));
        if (!CipherSuites.TryCreate(settings.CipherSuites, isOld, out CipherSuitesPolicy? ciphers, out error)) return false;

        SslStreamCertificateContext? shown = null;
        if (certificate is not null) shown = PlatformTls.CreateContext(certificate, others);
        material = new TlsMaterial(settings, caCertificates, shown)
        {
            Ciphers = ciphers,
            Encryption = OldRules.Policy(isOld),
            Fingerprint = fingerprint,
            LocalCaCount = own,
        };
        return true;
    }

    /// <summary>Returns true if the certificate is one of the trusted CAs.</summary>
    public bool IsTrusted(X509Certificate2 certificate) => IndexOf(certificate) >= 0;

    /// <summary>Returns true if the certificate is a CA that is trusted for server names.</summary>
    public bool CanVerifyServers(X509Certificate2 certificate) => IndexOf(certificate) is >= 0 and var index && index < LocalCaCount;

    private int IndexOf(X509Certificate2 certificate)
    {
        ReadOnlySpan<byte> raw = certificate.RawDataMemory.Span;
        for (int i = 0; i < CaCertificates.Count; i++)
        {
            if (raw.SequenceEqual(CaCertificates[i].RawDataMemory.Span)) return i;
        }

        return -1;
    }

    private static string? Contradiction(TlsSettings settings, bool hasCaCertificates, bool hasCertificate)
    {
        if (TlsVersions.From(settings.MinVersion) == SslProtocols.None)
        {
            return $"TLSMinVersion: value {settings.MinVersion} not supported, please specify one of [{TlsVersions.Names}]";
        }

        string caCertificates = $" (set {settings.GetKey("ca_file")} or {settings.GetKey("ca_path")})";
        string pair = $" (set {settings.GetKey("cert_file")} and {settings.GetKey("key_file")})";
        if (settings.VerifiesOutgoing && !hasCaCertificates) return "VerifyOutgoing set, and no CA certificate provided!" + caCertificates;
        if ((settings.VerifiesRpc || settings.VerifiesHttps) && !hasCaCertificates)
        {
            return "VerifyIncoming set but no CA certificates were provided" + caCertificates;
        }

        if ((settings.VerifiesRpc || settings.VerifiesHttps) && !hasCertificate)
        {
            return "VerifyIncoming requires either a Cert and Key pair in the configuration file, or auto_encrypt/auto_config be enabled"
                + pair;
        }

        return null;
    }
}
