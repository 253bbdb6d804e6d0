using System.Globalization;
using System.Security.Cryptography;
using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The rows that this server recently sent in replies to conditional reads. Callers that received the same rows share a version. The rows
/// belong to the state store, so a version costs little memory until they change. Thread safe.
/// </summary>
/// <param name="limit">Bounds the encoded size of all versions, in bytes; null for the memory budget's share.</param>
internal sealed class SentVersions(TimeProvider time, long? limit = null)
{
    /// <summary>The memory of a version without its rows.</summary>
    private const int EntryBytes = 1024;

    private readonly ExpiringTable<ulong, SentVersion> _byFingerprint = new(limit ?? MemoryBudget.Process.SentVersionBytes, time);

    public int Count => _byFingerprint.Count;

    /// <summary>Returns null for a version that has expired, or that another process created.</summary>
    public SentVersion? Find(string version) =>
        SentVersion.TryParseFingerprint(version, out ulong fingerprint) && Find(fingerprint) is { } found
        && found.Unchanged.Version == version ? found : null;

    /// <summary>Returns a candidate only: different rows may have the same fingerprint.</summary>
    public SentVersion? Find(ulong fingerprint) => _byFingerprint.Find(fingerprint);

    /// <summary>Returns false if the version is too large.</summary>
    public bool TryAdd(SentVersion version)
    {
        long bytes = EntryBytes + version.Unchanged.Bytes;
        if (bytes > _byFingerprint.EntryBytesMax) return false;
        _byFingerprint.Set(version.Fingerprint, version, bytes);
        return true;
    }
}

/// <summary>
/// One immutable list of rows. Its name is the fingerprint followed by 128 random bits, so a name never refers to other rows, on any
/// server or after a restart, and a caller cannot derive it from rows that it guesses.
/// </summary>
/// <param name="fingerprint">A hash of the rows' identities, by which the version is found.</param>
/// <param name="bytes">An upper bound on the encoded size of the rows.</param>
internal abstract class SentVersion(ulong fingerprint, long bytes)
{
    private const int FingerprintDigits = 16;
    private const int RandomDigits = 32;

    public ulong Fingerprint => fingerprint;

    /// <summary>The patch for a caller that holds this version.</summary>
    public RowPatch Unchanged { get; } =
        new(fingerprint.ToString("X16", CultureInfo.InvariantCulture) + RandomNumberGenerator.GetHexString(RandomDigits), bytes, []);

    public static bool TryParseFingerprint(string version, out ulong parsed)
    {
        parsed = 0;
        return version.Length == FingerprintDigits + RandomDigits && ulong.TryParse(
            version.AsSpan(0, FingerprintDigits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out parsed);
    }
}
