using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>An <c>inline-certificate</c> or <c>file-system-certificate</c> entry that a listener refers to.</summary>
/// <param name="ServerNames">The SNI values that select the certificate. Empty for files, which only Envoy reads.</param>
/// <param name="Problem">Why Envoy cannot serve the certificate, or null. It never quotes the entry, which may hold a private key.</param>
internal sealed record GatewayCertificate(IConfigEntry Entry, IReadOnlyList<string> ServerNames, string? Problem)
{
    private const string CommonNameOid = "2.5.4.3";

    /// <summary>Checking a key takes milliseconds, so each result is cached for as long as its entry exists.</summary>
    private static readonly ConditionalWeakTable<IConfigEntry, GatewayCertificate> s_inspected = [];

    public static GatewayCertificate? Inspect(IConfigEntry? entry) => entry switch
    {
        InlineCertificateConfigEntry => s_inspected.GetValue(entry, static inline => Parse((InlineCertificateConfigEntry)inline)),
        FileSystemCertificateConfigEntry files when IsPath(files.Certificate) && IsPath(files.PrivateKey) => new(entry, [], null),
        FileSystemCertificateConfigEntry => new(entry, [], "Certificate and PrivateKey must both be paths"),
        _ => null,
    };

    /// <summary>Envoy would log PEM text as the name of a missing file.</summary>
    private static bool IsPath(string text) => text.Length > 0 && !text.Contains("-----BEGIN", StringComparison.Ordinal);

    /// <summary>A restored or replicated entry may not have passed the checks of a write.</summary>
    private static GatewayCertificate Parse(InlineCertificateConfigEntry entry)
    {
        if (ConfigEntryRules.Check(entry) is { } problem) return new(entry, [], problem);
        X509Certificate2Collection chain = [];
        try
        {
            chain.ImportFromPem(entry.Certificate);
            IEnumerable<string> names = FindNames(chain[0]).Select(static name => name.ToLowerInvariant()).Where(IsServerName);
            return new(entry, [.. names.Distinct().Order(StringComparer.Ordinal)], null);
        }
        catch (CryptographicException)
        {
            return new(entry, [], "Certificate has a malformed name or intermediate certificate");
        }
        finally
        {
            foreach (X509Certificate2 certificate in chain) certificate.Dispose();
        }
    }

    private static IEnumerable<string> FindNames(X509Certificate2 certificate) => certificate.Extensions
        .OfType<X509SubjectAlternativeNameExtension>().SelectMany(static extension => extension.EnumerateDnsNames())
        .Concat(
            from part in certificate.SubjectName.EnumerateRelativeDistinguishedNames()
            where !part.HasMultipleElements && part.GetSingleElementType().Value == CommonNameOid
            select part.GetSingleElementValue() ?? "");

    /// <summary>Envoy rejects a listener for a wildcard that is not a whole first label.</summary>
    private static bool IsServerName(string name) => name[(name.StartsWith("*.", StringComparison.Ordinal) ? 2 : 0)..] is [_, ..] rest
        && rest.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.' or '_');
}
