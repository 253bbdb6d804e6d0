using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Agent.Certificates.Renewal;

/// <summary>The contents of the configured TLS files.</summary>
/// <param name="Issuer">Null on a client.</param>
internal sealed record ConfiguredTexts(string Cas, string Certificate, string Key, string? Issuer);

/// <summary>The contents of the files in the data directory; null for a missing file.</summary>
internal sealed record PersistedTexts(string? Certificate, string? Issuer, string? History)
{
    private const string OriginPrefix = "# Replaces the configured certificate with the thumbprint ";

    public static string FormatCertificate(string origin, string chain, string key) => $"{OriginPrefix}{origin}\n{chain}{key}";

    /// <summary>
    /// Chooses between the configured and the persisted credentials. A persisted certificate is used only while the configured certificate
    /// is the one that it replaced, and a persisted history only while it covers the configured CA. New files therefore always take effect.
    /// </summary>
    /// <param name="reportIgnored">Receives the reason for ignoring a damaged persisted file.</param>
    /// <exception cref="CertificateException">The configured files are unusable.</exception>
    public ActiveCredentials Select(ConfiguredTexts configured, Action<string> reportIgnored)
    {
        X509Certificate2[] cas = CertificateChains.Parse(configured.Cas, "ca_file");
        (X509Certificate2[] chain, string key) = ParsePair(configured.Certificate, configured.Key, "cert_file", "key_file");
        Issuer? issuer = configured.Issuer is null ? null : SelectIssuer(configured.Issuer, chain, cas, reportIgnored);
        CaHistory? history = issuer?.History ?? ParseOrIgnore(History, static pem => CaHistory.Parse(pem, "ca-history.pem"), reportIgnored);
        if (issuer is null && history is not null && !Covers(history, chain, cas)) history = null;
        X509Certificate2[] known = [.. cas, .. history?.Cas ?? []];
        X509Certificate2 ca = CertificateChains.FindCa(chain, known)
            ?? throw new CertificateException("the certificate in cert_file was not issued by a CA in ca_file");
        var active = new ActiveCredentials(chain[0].Thumbprint, chain, key, ca, history?.Apply(cas) ?? cas, history, issuer);
        if (Certificate?.StartsWith($"{OriginPrefix}{active.Origin}\n", StringComparison.Ordinal) != true) return active;
        return ParseOrIgnore(Certificate, pem => WithCertificate(active, pem, known), reportIgnored) ?? active;
    }

    private Issuer SelectIssuer(string configuredPem, X509Certificate2[] chain, X509Certificate2[] cas, Action<string> reportIgnored)
    {
        var configured = Pki.Agents.Issuer.Parse(configuredPem, "auto_renew.issuer_file");
        Issuer? persisted = ParseOrIgnore(Issuer, static pem => Pki.Agents.Issuer.Parse(pem, "issuer.pem"), reportIgnored);
        if (persisted is not null && persisted.Supersedes(configured) && Covers(persisted.History, chain, cas)) return persisted;
        return Covers(configured.History, chain, cas) ? configured : throw new CertificateException(
            "auto_renew.issuer_file, cert_file and ca_file are not from the same CA; copy all files of the host's directory");
    }

    private static bool Covers(CaHistory history, X509Certificate2[] chain, X509Certificate2[] cas) =>
        cas.Any(history.Contains) && CertificateChains.FindCa(chain, [.. cas, .. history.Cas]) is { } ca && history.Contains(ca);

    private static ActiveCredentials WithCertificate(ActiveCredentials active, string pem, X509Certificate2[] known)
    {
        (X509Certificate2[] chain, string key) = ParsePair(pem, pem, "agent.pem", "agent.pem");
        X509Certificate2 ca = CertificateChains.FindCa(chain, known)
            ?? throw new CertificateException("the certificate in agent.pem was not issued by a known CA");
        return active with { Chain = chain, Key = key, Ca = ca };
    }

    private static (X509Certificate2[] Chain, string Key) ParsePair(string certificate, string key, string certificateName, string keyName)
    {
        X509Certificate2[] chain = CertificateChains.Parse(certificate, certificateName);
        using SigningKey parsed = SigningKey.Read(key, keyName);
        return parsed.BelongsTo(chain[0]) ? (chain, parsed.Export())
            : throw new CertificateException($"the key in {keyName} does not match the certificate in {certificateName}");
    }

    private static T? ParseOrIgnore<T>(string? pem, Func<string, T> parse, Action<string> reportIgnored)
        where T : class
    {
        try
        {
            return pem is null ? null : parse(pem);
        }
        catch (CertificateException ex)
        {
            reportIgnored(ex.Message);
            return null;
        }
    }
}
