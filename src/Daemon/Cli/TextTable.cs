using System.Text;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Formats text as left-aligned columns.</summary>
internal static class TextTable
{
    /// <summary>
    /// Formats rows with two spaces between columns. Values are trimmed and escaped. The result has no trailing spaces or newline.
    /// </summary>
    public static string Columns(IReadOnlyList<string[]> rows)
    {
        rows = [.. rows.Select(static row => Array.ConvertAll(row, static cell => TerminalText.Escape(cell.Trim())))];
        int[] widths = new int[rows.Max(static row => row.Length)];
        foreach (string[] row in rows)
        {
            for (int i = 0; i < row.Length; i++) widths[i] = Math.Max(widths[i], row[i].Length);
        }

        return string.Join('\n', rows.Select(row => Line(row, widths)));
    }

    private static string Line(string[] row, int[] widths)
    {
        var line = new StringBuilder();
        for (int i = 0; i < row.Length; i++)
        {
            if (i > 0) line.Append("  ");
            line.Append(row[i].PadRight(widths[i]));
        }

        return line.ToString().TrimEnd();
    }
}
