using System.Globalization;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// The format of a cluster ID: a UUID whose first three groups are the lineage, which <c>operator raft recover</c> preserves. The
/// fourth group is the generation, which each recovery increments. The last group is random. Pure, except for the random part.
/// </summary>
internal static class ClusterId
{
    private const int LineageLength = 19;
    private const int GenerationLength = 4;

    public static string Create() => Guid.NewGuid().ToString("D");

    public static bool IsValid(string id) => Guid.TryParseExact(id, "D", out _);

    /// <summary>Creates the ID that a cluster gets when it is recovered.</summary>
    public static string CreateSuccessor(string id)
    {
        string random = Create();
        return TryReadGeneration(id, out ushort generation) && generation < ushort.MaxValue
            ? $"{id[..LineageLength]}{generation + 1:x4}{random[(LineageLength + GenerationLength)..]}" : random;
    }

    public static bool HaveSameLineage(string first, string second) =>
        first.Length > LineageLength && second.AsSpan().StartsWith(first.AsSpan(0, LineageLength));

    /// <summary>Returns whether <paramref name="newer"/> results from one or more recoveries of <paramref name="older"/>.</summary>
    public static bool Supersedes(string newer, string older) => HaveSameLineage(newer, older)
        && TryReadGeneration(newer, out ushort high) && TryReadGeneration(older, out ushort low) && high > low;

    private static bool TryReadGeneration(string id, out ushort generation)
    {
        generation = 0;
        return IsValid(id) && ushort.TryParse(
            id.AsSpan(LineageLength, GenerationLength), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out generation);
    }
}
