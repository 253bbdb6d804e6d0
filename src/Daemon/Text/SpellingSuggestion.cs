namespace Consul.Fast.Daemon.Text;

/// <summary>Suggests the closest known word for a mistyped word.</summary>
internal static class SpellingSuggestion
{
    /// <summary>Returns the known word closest to <paramref name="typed"/>, or null if none is close enough to suggest.</summary>
    public static string? To(string typed, IEnumerable<string> known)
    {
        string wanted = Plain(typed);
        int limit = wanted.Length switch { < 3 => 0, < 6 => 1, _ => 2 };
        (string? Word, int Distance) best = (null, limit + 1);
        foreach (string word in known)
        {
            string plain = Plain(word);
            int distance = Distance(wanted, plain, limit);
            // An abbreviation is not a typo, but it matches too.
            if (distance > limit && wanted.Length > 3 && plain.StartsWith(wanted, StringComparison.Ordinal)) distance = limit;
            if (distance < best.Distance) best = (word, distance);
        }

        return best.Word;
    }

    /// <summary>Removes separators and converts to lower case.</summary>
    private static string Plain(string word) =>
        string.Concat(word.Where(char.IsLetterOrDigit)).ToLowerInvariant();

    /// <summary>
    /// Returns the edit distance, counting insertions, deletions, substitutions and adjacent transpositions. The result is capped at the
    /// limit plus one.
    /// </summary>
    private static int Distance(string one, string other, int limit)
    {
        if (Math.Abs(one.Length - other.Length) > limit) return limit + 1;
        int[] beforeLast = new int[other.Length + 1], last = [.. Enumerable.Range(0, other.Length + 1)], now = new int[other.Length + 1];
        for (int i = 1; i <= one.Length; i++)
        {
            now[0] = i;
            for (int j = 1; j <= other.Length; j++)
            {
                int replaced = last[j - 1] + (one[i - 1] == other[j - 1] ? 0 : 1);
                now[j] = Math.Min(replaced, Math.Min(last[j], now[j - 1]) + 1);
                bool swapped = i > 1 && j > 1 && one[i - 1] == other[j - 2] && one[i - 2] == other[j - 1];
                if (swapped) now[j] = Math.Min(now[j], beforeLast[j - 2] + 1);
            }

            (beforeLast, last, now) = (last, now, beforeLast);
        }

        return Math.Min(last[other.Length], limit + 1);
    }
}
