namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Tie groups divide a sorted list into runs of rows that rank equally. Shuffling each group gives the same result as shuffling the list
/// before a stable sort, but leaves the sorted list unchanged between requests, so that work derived from it can be reused.
/// </summary>
internal static class TieGroups
{
    /// <summary>Returns a copy of the rows in which each group is in a random order.</summary>
    /// <param name="ends">The position after each group's last row, ascending. Rows after the last position form one more group.</param>
    public static T[] Shuffle<T>(IReadOnlyList<T> rows, IReadOnlyList<int> ends)
    {
        T[] shuffled = [.. rows];
        for (int start = 0, group = 0; start < shuffled.Length; group++)
        {
            int end = group < ends.Count ? Math.Clamp(ends[group], start, shuffled.Length) : shuffled.Length;
            Random.Shared.Shuffle(shuffled.AsSpan(start..end));
            start = end;
        }

        return shuffled;
    }
}
