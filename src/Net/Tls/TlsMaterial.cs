using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tls;

/// <summary>A loaded set of certificates and the settings it was loaded from. Immutable; replaced as a whole.</summary>
internal sealed class TlsMaterial
{
    private TlsMaterial(TlsSettings settings, X509Certificate2Collection authorities, SslStreamCertificateContext? certificate)
    {
        Settings = settings;
        Authorities = authorities;
        Certificate = certificate;
        Protocols = PlatformTls.Restrict(TlsVersions.From(settings.MinVersion));
    }

    public TlsSettings Settings { get; }

    public X509Certificate2Collection Authorities { get; }

    /// <summary>The local certificate with its intermediates; null if none is configured.</summary>
    public SslStreamCertificateContext? Certificate { get; }

    public SslProtocols Protocols { get; }

    public CipherSuitesPolicy? Ciphers { get; private init; }

    public EncryptionPolicy Encryption { get; private init; }

    /// <summary>The number of leading CAs that are the cluster's own. The rest are Connect CAs.</summary>
    public int OwnAuthorities { get; private init; }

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
        bool hasPair = (settings.CertFile.Length > 0 && settings.KeyFile.Length > 0) || settings.Given is { Certificate.Length: > 0 };
        error = null;
        if (hasPair && !files.TryLoadKeyPair(out certificate, others, out error)) return false;
        var authorities = new X509Certificate2Collection();
        if (!files.TryLoadAuthorities(authorities, out error)) return false;
        var mesh = new X509Certificate2Collection();
        foreach (string pem in settings.Given?.Authorities ?? []) authorities.ImportFromPem(pem);
        foreach (string pem in settings.Given?.MeshAuthorities ?? []) mesh.ImportFromPem(pem);
        int own = authorities.Count;
        authorities.AddRange(mesh);
        error = Contradiction(settings, authorities.Count > 0, hasPair || settings.AwaitsCertificate);
        if (error is not null) return false;
        bool isOld = TlsVersions.HasOld(settings.MinVersion) || (certificate is not null && OldRules.AreNeededFor(certificate));
        if (!CipherSuites.TryCreate(settings.CipherSuites, isOld, out CipherSuitesPolicy? ciphers, out error)) return false;

        SslStreamCertificateContext? shown = null;
        if (certificate is not null) shown = PlatformTls.CreateContext(certificate, others);
        material = new TlsMaterial(settings, authorities, shown)
        {
            Ciphers = ciphers,
            Encryption = OldRules.Policy(isOld),
            Fingerprint = fingerprint,
            OwnAuthorities = own,
        };
        return true;
    }

    /// <summary>Returns true if the certificate is one of the trusted CAs.</summary>
    public bool IsTrusted(X509Certificate2 certificate) => PlaceOf(certificate) >= 0;

    /// <summary>Returns true if the certificate is a CA that is trusted for server names.</summary>
    public bool VouchesForServers(X509Certificate2 certificate) => PlaceOf(certificate) is >= 0 and var place && place < OwnAuthorities;

    private int PlaceOf(X509Certificate2 certificate)
    {
        ReadOnlySpan<byte> raw = certificate.RawDataMemory.Span;
        for (int i = 0; i < Authorities.Count; i++)
        {
            if (raw.SequenceEqual(Authorities[i].RawDataMemory.Span)) return i;
        }

        return -1;
    }

    private static string? Contradiction(TlsSettings settings, bool hasAuthorities, bool hasCertificate)
    {
        if (TlsVersions.From(settings.MinVersion) == SslProtocols.None)
        {
            return $"TLSMinVersion: value {settings.MinVersion} not supported, please specify one of [{TlsVersions.Names}]";
        }

        string authorities = $" (set {settings.KeyOf("ca_file")} or {settings.KeyOf("ca_path")})";
        string pair = $" (set {settings.KeyOf("cert_file")} and {settings.KeyOf("key_file")})";
        if (settings.VerifiesOutgoing && !hasAuthorities) return "VerifyOutgoing set, and no CA certificate provided!" + authorities;
        if ((settings.VerifiesRpc || settings.VerifiesHttps) && !hasAuthorities)
        {
            return "VerifyIncoming set but no CA certificates were provided" + authorities;
        }

        if ((settings.VerifiesRpc || settings.VerifiesHttps) && !hasCertificate)
        {
            return "VerifyIncoming requires either a Cert and Key pair in the configuration file, or auto_encrypt/auto_config be enabled"
                + pair;
        }

        return null;
    }
}
