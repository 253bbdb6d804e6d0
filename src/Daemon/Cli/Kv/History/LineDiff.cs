namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary>Compares two texts by their longest common subsequence of lines.</summary>
internal static class LineDiff
{
    /// <summary>If the comparison table would be larger, the differing part is reported as replaced entirely.</summary>
    private const long CellsMax = 16 << 20;

    /// <summary>Returns the lines from the first difference to the last, each prefixed with <c>-</c>, <c>+</c> or a space.</summary>
    public static List<string> Compare(ReadOnlySpan<string> before, ReadOnlySpan<string> after)
    {
        int common = before.CommonPrefixLength(after);
        before = before[common..];
        after = after[common..];
        while (!before.IsEmpty && !after.IsEmpty && before[^1] == after[^1])
        {
            before = before[..^1];
            after = after[..^1];
        }

        var lines = new List<string>();
        int i = 0, j = 0, width = after.Length + 1;
        if ((before.Length + 1L) * width <= CellsMax)
        {
            int[] lengths = MeasureCommon(before, after);
            while (i < before.Length && j < after.Length)
            {
                if (before[i] == after[j])
                {
                    lines.Add(" " + before[i++]);
                    j++;
                }
                else
                {
                    lines.Add(lengths[((i + 1) * width) + j] >= lengths[(i * width) + j + 1] ? "-" + before[i++] : "+" + after[j++]);
                }
            }
        }

        foreach (string line in before[i..]) lines.Add("-" + line);
        foreach (string line in after[j..]) lines.Add("+" + line);
        return lines;
    }

    /// <summary>Returns the length of the longest common subsequence for each pair of suffixes, row by row.</summary>
    private static int[] MeasureCommon(ReadOnlySpan<string> before, ReadOnlySpan<string> after)
    {
        int width = after.Length + 1;
        int[] lengths = new int[(before.Length + 1) * width];
        for (int i = before.Length - 1; i >= 0; i--)
        {
            for (int j = after.Length - 1; j >= 0; j--)
            {
                int cell = (i * width) + j;
                lengths[cell] = before[i] == after[j] ? lengths[cell + width + 1] + 1 : Math.Max(lengths[cell + width], lengths[cell + 1]);
            }
        }

        return lengths;
    }
}
