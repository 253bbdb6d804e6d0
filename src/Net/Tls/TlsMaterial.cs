using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Net.Tls;

/// <summary>One loaded set of certificates with the settings it was loaded for. Immutable; replaced as a whole.</summary>
internal sealed class TlsMaterial
{
    private TlsMaterial(TlsSettings settings, X509Certificate2Collection authorities, SslStreamCertificateContext? certificate)
    {
        Settings = settings;
        Authorities = authorities;
        Certificate = certificate;
        Protocols = TlsVersions.From(settings.MinVersion);
    }

    public TlsSettings Settings { get; }

    public X509Certificate2Collection Authorities { get; }

    /// <summary>Our certificate with its intermediates; null when none is configured.</summary>
    public SslStreamCertificateContext? Certificate { get; }

    public SslProtocols Protocols { get; }

    public CipherSuitesPolicy? Ciphers { get; private init; }

    public EncryptionPolicy Encryption { get; private init; }

    /// <summary>How many of the authorities, from the first on, are the cluster's own. The others are those of its mesh.</summary>
    public int OwnAuthorities { get; private init; }

    /// <summary>Of the files as they were before they were read.</summary>
    public string Fingerprint { get; private init; } = "";

    /// <summary>Reads the files and checks that the settings can be met with them. The error is for the operator.</summary>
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

        // Offline: intermediates come from the file or not at all.
        SslStreamCertificateContext? shown = null;
        if (certificate is not null) shown = SslStreamCertificateContext.Create(certificate, others, offline: true);
        material = new TlsMaterial(settings, authorities, shown)
        {
            Ciphers = ciphers,
            Encryption = OldRules.Policy(isOld),
            Fingerprint = fingerprint,
            OwnAuthorities = own,
        };
        return true;
    }

    /// <summary>True for one of the trusted authorities itself.</summary>
    public bool IsTrusted(X509Certificate2 certificate) => PlaceOf(certificate) >= 0;

    /// <summary>True for one that may say who is a server.</summary>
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
