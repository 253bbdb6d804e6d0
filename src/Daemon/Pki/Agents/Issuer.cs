using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>
/// A server's intermediate CA, with which it renews its own certificate and those of clients. It cannot create further CAs or extend the
/// CA history. Its PEM form has the key, the certificate chain and the history. Immutable.
/// </summary>
internal sealed class Issuer
{
    private readonly string _key;
    private readonly X509Certificate2[] _chain;

    private Issuer(string key, X509Certificate2[] chain, CaHistory history) => (_key, _chain, History) = (key, chain, history);

    public CaHistory History { get; }

    public DateTimeOffset NotBefore => Validity.GetStart(_chain[0]);

    public DateTimeOffset NotAfter => Validity.GetExpiry(_chain[0]);

    /// <summary>Creates an issuer that expires with its CA.</summary>
    /// <param name="crossCertificate">The CA's certificate from its predecessor, in PEM; empty for the first CA.</param>
    /// <exception cref="CertificateException">The CA has expired.</exception>
    public static Issuer Create(SigningCa ca, string crossCertificate, CaHistory history, string node, DateTimeOffset now)
    {
        using var key = SigningKey.Create();
        string certificate = ca.Certify(CertificateNaming.CreateIssuer(node), key.PublicKey, new Validity(now, ca.NotAfter).Backdate());
        return new Issuer(key.Export(), CertificateChains.Parse(certificate + crossCertificate, "the new issuer"), history);
    }

    /// <param name="source">Names the text in errors.</param>
    /// <exception cref="CertificateException">The text is not an issuer of the newest CA of its history.</exception>
    public static Issuer Parse(string pem, string source)
    {
        var history = CaHistory.Parse(pem, source);
        X509Certificate2[] chain = CertificateChains.Parse(pem, source);
        if (!CertificateChains.IsCa(chain[0]) || CertificateChains.Build(chain, [history.Newest]).Length != 2)
            throw new CertificateException($"the certificate in {source} is not an intermediate of the newest CA in its history");
        using SigningKey key = SigningKey.Read(pem, source);
        return key.BelongsTo(chain[0]) ? new Issuer(key.Export(), chain, history)
            : throw new CertificateException($"the key in {source} does not match its certificate");
    }

    /// <summary>Returns a new certificate and its intermediates, in PEM.</summary>
    /// <exception cref="CertificateException">The issuer has expired, or is not valid yet.</exception>
    public string Certify(CertificateNaming naming, PublicKey key, DateTimeOffset now, TimeSpan lifetime)
    {
        if (NotAfter <= now) throw new CertificateException($"the CA expired at {NotAfter:u}; run \"consul-fast init rotate-ca\"");
        if (NotBefore > now) throw new CertificateException($"the issuer is not valid before {NotBefore:u}; check this server's clock");
        string chain = CertificateChains.ToPem(_chain);
        using var ca = SigningCa.Read(chain, _key);
        return ca.Certify(naming, key, new Validity(now, now + lifetime).Backdate()) + chain;
    }

    /// <summary>
    /// Returns whether this issuer belongs to a later state of the other issuer's history, or expires later. Otherwise the earlier start
    /// decides, so that an issuer from a workstation whose clock was ahead can be replaced.
    /// </summary>
    public bool Supersedes(Issuer other) => History.Contains(other.History.Newest)
        && (History.Version, NotAfter, other.NotBefore).CompareTo((other.History.Version, other.NotAfter, NotBefore)) > 0;

    public string ToPem() => _key + CertificateChains.ToPem(_chain) + History.ToPem();
}
