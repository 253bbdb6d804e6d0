namespace Consul.Fast.Net.Rpc;

/// <summary>
/// What the leader reports about a successful write besides its reply. Many replies are a bare boolean or string, so the notices are an
/// extra field of the response header, which Consul and earlier releases skip.
/// </summary>
/// <param name="IsReplayed">Whether the reply is the retained result of an earlier request with the same idempotency key.</param>
/// <param name="IsKeyIgnored">Whether the write was applied without recording its idempotency key.</param>
/// <param name="RaisedLevel">The state level that the cluster reached during the write; zero if the level did not change.</param>
/// <param name="DeclinesIds">Whether the leader has no memory for further write IDs, so that agents should generate none for now.</param>
public readonly record struct WriteNotices(bool IsReplayed, bool IsKeyIgnored, int RaisedLevel, bool DeclinesIds = false)
{
    private const int LevelBits = 0x1f, ReplayedBit = 0x20, KeyIgnoredBit = 0x40, DeclinesIdsBit = 0x80;

    internal static WriteNotices Unpack(byte bits) =>
        new((bits & ReplayedBit) != 0, (bits & KeyIgnoredBit) != 0, bits & LevelBits, (bits & DeclinesIdsBit) != 0);

    /// <summary>Returns the wire format.</summary>
    internal byte Pack() => (byte)((RaisedLevel & LevelBits) | (IsReplayed ? ReplayedBit : 0) | (IsKeyIgnored ? KeyIgnoredBit : 0)
        | (DeclinesIds ? DeclinesIdsBit : 0));
}
