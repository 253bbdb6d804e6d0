namespace Consul.Fast.Gossip.Core.Messages;

/// <summary>
/// A node's six version bytes: the minimum, maximum and current versions of the memberlist protocol (P) and the delegate protocol (D).
/// </summary>
/// <param name="IsPresent">False if the message had no version vector, as from an old peer. Such a node fails all version checks.</param>
internal readonly record struct VersionVector(byte PMin, byte PMax, byte PCur, byte DMin, byte DMax, byte DCur, bool IsPresent = true)
{
    public const int Length = 6;

    /// <summary>The versions that a Consul agent advertises.</summary>
    public static readonly VersionVector Consul = new(1, 5, 2, 2, 5, 4);

    /// <summary>
    /// Parses a vector. Returns false unless <paramref name="bytes"/> has six bytes or is empty. Empty input yields an absent vector.
    /// </summary>
    public static bool TryFrom(ReadOnlySpan<byte> bytes, out VersionVector vector)
    {
        vector = bytes.Length == Length ? new VersionVector(bytes[0], bytes[1], bytes[2], bytes[3], bytes[4], bytes[5]) : default;
        return bytes.Length is 0 or Length;
    }

    /// <summary>Writes the six bytes in wire order.</summary>
    public void CopyTo(Span<byte> destination)
    {
        destination[0] = PMin;
        destination[1] = PMax;
        destination[2] = PCur;
        destination[3] = DMin;
        destination[4] = DMax;
        destination[5] = DCur;
    }
}
