using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>
/// The CAs that a cluster has had, oldest first. Each CA's key has signed its successor, and the newest key has signed the whole history.
/// An agent that trusts any of the CAs can therefore accept the history from an unauthenticated peer, even after that CA has expired.
/// Immutable.
/// </summary>
/// <remarks>
/// <code>
/// History ::= SEQUENCE { content Content, signature OCTET STRING }
/// Content ::= SEQUENCE { isRotating BOOLEAN, SEQUENCE OF SEQUENCE { ca Certificate, endorsement OCTET STRING } }
/// </code>
/// </remarks>
internal sealed class CaHistory
{
    /// <summary>The version of a history with a single CA.</summary>
    public const int FirstVersion = 1;

    private const int MaxCas = 64;
    private const string PemLabel = "CONSUL FAST CA HISTORY";
    private const string HistoryPurpose = "CA history";
    private const string SuccessorPurpose = "CA successor";

    private readonly Entry[] _entries;
    private readonly byte[] _encoded;

    private CaHistory(Entry[] entries, bool isRotating, byte[] encoded) =>
        (_entries, IsRotating, _encoded, Cas) = (entries, isRotating, encoded, [.. entries.Select(static entry => entry.Ca)]);

    public IReadOnlyList<X509Certificate2> Cas { get; }

    public X509Certificate2 Newest => Cas[^1];

    /// <summary>Whether the previous CA is still trusted, because agents may still present its certificates.</summary>
    public bool IsRotating { get; }

    /// <summary>Rises by one when a rotation starts, and again when it ends.</summary>
    public int Version => (2 * Cas.Count) - (IsRotating ? 2 : 1);

    /// <summary>Returns the number of CAs in the history of a version.</summary>
    public static int CountCas(int version) => (version / 2) + 1;

    public static bool IsRotatingVersion(int version) => int.IsEvenInteger(version);

    public static CaHistory Create(SigningCa ca) => Sign([new Entry(ca.Certificate, [])], isRotating: false, ca.Key);

    /// <summary>Reads the history block of a PEM text, and verifies its signatures.</summary>
    /// <param name="source">Names the text in errors.</param>
    /// <exception cref="CertificateException">The history is missing, malformed or not validly signed.</exception>
    public static CaHistory Parse(string pem, string source)
    {
        byte[] encoded = PemPart.All(pem).Find(static part => part.Label == PemLabel).Data
            ?? throw new CertificateException($"{source} has no {PemLabel} block");
        try
        {
            return Decode(encoded) ?? throw new CertificateException($"the CA history in {source} is not validly signed");
        }
        catch (Exception ex) when (ex is AsnContentException or CryptographicException)
        {
            throw new CertificateException($"the CA history in {source} is malformed: {ex.Message}");
        }
    }

    /// <summary>Adds a CA, and continues to trust the current one.</summary>
    /// <exception cref="CertificateException">The history is full.</exception>
    public CaHistory StartRotation(SigningCa current, SigningCa next)
    {
        if (Cas.Count == MaxCas) throw new CertificateException($"a cluster can have at most {MaxCas} CAs in its history");
        var entry = new Entry(next.Certificate, Signatures.Sign(current.Key, SuccessorPurpose, next.Certificate.RawDataMemory.Span));
        return Sign([.. _entries, entry], isRotating: true, next.Key);
    }

    public CaHistory FinishRotation(SigningCa newest) => Sign(_entries, isRotating: false, newest.Key);

    public bool Contains(X509Certificate2 ca) => IndexOf(ca) >= 0;

    /// <summary>Applies the history to a list of trusted CAs: adds their successors, and removes the CAs that it has retired.</summary>
    /// <returns>The newest CA first. CAs that are not in the history are retained.</returns>
    public X509Certificate2[] Apply(IReadOnlyList<X509Certificate2> trusted)
    {
        int first = Cas.Count - (IsRotating ? 2 : 1);
        // A replayed history must not add a CA that is older than those in the list.
        int oldest = trusted.Select(IndexOf).Where(static index => index >= 0).DefaultIfEmpty(Cas.Count).Min();
        IEnumerable<X509Certificate2> current = Cas.Skip(Math.Max(first, oldest)).Reverse()
            .Select(ca => trusted.FirstOrDefault(listed => CertificateChains.HaveSameKey(listed, ca)) ?? ca);
        return [.. current, .. trusted.Where(ca => !Contains(ca))];
    }

    public string ToPem() => PemEncoding.WriteString(PemLabel, _encoded) + "\n";

    private int IndexOf(X509Certificate2 ca) => Array.FindIndex(_entries, entry => CertificateChains.HaveSameKey(entry.Ca, ca));

    private static CaHistory Sign(Entry[] entries, bool isRotating, SigningKey key)
    {
        var content = new AsnWriter(AsnEncodingRules.DER);
        using (content.PushSequence())
        {
            content.WriteBoolean(isRotating);
            using AsnWriter.Scope list = content.PushSequence();
            foreach (Entry entry in entries)
            {
                using AsnWriter.Scope item = content.PushSequence();
                content.WriteEncodedValue(entry.Ca.RawDataMemory.Span);
                content.WriteOctetString(entry.Endorsement);
            }
        }

        var history = new AsnWriter(AsnEncodingRules.DER);
        using (history.PushSequence())
        {
            content.CopyTo(history);
            history.WriteOctetString(Signatures.Sign(key, HistoryPurpose, content.Encode()));
        }

        return new CaHistory(entries, isRotating, history.Encode());
    }

    /// <summary>Returns null if a signature is invalid.</summary>
    private static CaHistory? Decode(byte[] encoded)
    {
        AsnReader history = new AsnReader(encoded, AsnEncodingRules.DER).ReadSequence();
        ReadOnlyMemory<byte> signed = history.PeekEncodedValue();
        AsnReader content = history.ReadSequence();
        bool isRotating = content.ReadBoolean();
        List<Entry> entries = [];
        for (AsnReader list = content.ReadSequence(); list.HasData;)
        {
            if (entries.Count == MaxCas) throw new AsnContentException($"it has more than {MaxCas} CAs");
            AsnReader item = list.ReadSequence();
            var entry = new Entry(X509CertificateLoader.LoadCertificate(item.ReadEncodedValue().Span), item.ReadOctetString());
            if (entries is [.., { } previous]
                && !Signatures.Verify(previous.Ca, SuccessorPurpose, entry.Ca.RawDataMemory.Span, entry.Endorsement))
            {
                return null;
            }

            entries.Add(entry);
        }

        if (entries.Count < (isRotating ? 2 : 1)) throw new AsnContentException("it has too few CAs");
        return Signatures.Verify(entries[^1].Ca, HistoryPurpose, signed.Span, history.ReadOctetString())
            ? new CaHistory([.. entries], isRotating, encoded) : null;
    }

    /// <param name="Endorsement">The previous CA's signature of this certificate; empty for the first CA.</param>
    private sealed record Entry(X509Certificate2 Ca, byte[] Endorsement);
}
