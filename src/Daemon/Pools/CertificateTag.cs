using System.Globalization;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// The state of an agent's TLS certificates, as it announces them in gossip, which keeps working when TLS fails. Times are in seconds since
/// the Unix epoch. The tag has the values in hexadecimal, separated by commas.
/// </summary>
/// <param name="Expiry">The earliest expiry of the agent's own certificates.</param>
/// <param name="CaExpiry">The earliest expiry of their intermediates and CAs; 0 if the agent trusts no CA that issued them.</param>
/// <param name="CaId">Identifies the key of the CA that issued the RPC certificate; empty if it is unknown.</param>
/// <param name="RenewalDue">When the certificate should have renewed itself; 0 if the operator renews it.</param>
/// <param name="Start">When the certificates and their CAs are all valid; 0 if the agent's version does not announce it.</param>
/// <param name="HasMoved">Whether a certificate from <c>init</c> lacks the agent's address. Omitted if false.</param>
internal readonly record struct CertificateTag(
    long Expiry, long CaExpiry, string CaId, long RenewalDue, long Start = 0, bool HasMoved = false)
{
    public const string Key = "cert";

    /// <summary>The end of the year 9999, which is the latest time in a certificate.</summary>
    private const long MaxTime = 253_402_300_799;

    public static bool TryParse(string? text, out CertificateTag tag)
    {
        tag = default;
        // A later version may append values.
        if (text?.Split(',') is not [string first, string second, string caId, string third, .. string[] more]) return false;
        if (!TryParseTime(first, out long expiry) || !TryParseTime(second, out long caExpiry) || !TryParseTime(third, out long due))
            return false;
        long start = more is [string fourth, ..] && TryParseTime(fourth, out long seconds) ? seconds : 0;
        tag = new CertificateTag(expiry, caExpiry, caId, due, start, HasMoved: more is [_, "1", ..]);
        return true;
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Expiry:x},{CaExpiry:x},{CaId},{RenewalDue:x},{Start:x}{(HasMoved ? ",1" : "")}");

    private static bool TryParseTime(string text, out long seconds) =>
        long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out seconds) && seconds is >= 0 and <= MaxTime;
}
