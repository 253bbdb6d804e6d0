using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Snapshot;

/// <summary>Formats the output of <c>snapshot inspect</c> as text or JSON.</summary>
internal static class SnapshotReport
{
    private const int Padding = 6;
    private const string Rule = "----";
    private static readonly string[] s_units = ["B", "KB", "MB", "GB", "TB"];

    /// <summary>Formats up to three separately aligned tables, without a trailing newline.</summary>
    public static string Pretty(SnapshotStatistics statistics)
    {
        var text = new StringBuilder();
        AppendBlock(text,
        [
            ["ID", statistics.Meta.Id],
            ["Size", statistics.Meta.Size.ToString(CultureInfo.InvariantCulture)],
            ["Index", statistics.Meta.Index.ToString(CultureInfo.InvariantCulture)],
            ["Term", statistics.Meta.Term.ToString(CultureInfo.InvariantCulture)],
            ["Version", "1"],
        ]);
        text.Append("\n\n");
        AppendBlock(text, Usage("Type", statistics.Types(), statistics.TotalBytes));
        if (statistics.Kv is { IsEmpty: false } kv)
        {
            text.Append("\n\n");
            AppendBlock(text, Usage("Key Name", kv.Sorted(), kv.TotalBytes));
        }

        return text.ToString();
    }

    /// <summary>Formats one table, without a trailing newline.</summary>
    public static string Block(List<string[]> rows)
    {
        var text = new StringBuilder();
        AppendBlock(text, rows);
        return text.ToString();
    }

    /// <summary>Writes a JSON object indented by three spaces, without a trailing newline.</summary>
    public static byte[] ToJson(SnapshotStatistics statistics)
    {
        using var output = new MemoryStream();
        WriteJson(statistics, output);
        return output.ToArray();
    }

    private static void WriteJson(SnapshotStatistics statistics, Stream output)
    {
        using var json = new Utf8JsonWriter(output, CliJson.Indented(' ', 3));
        json.WriteStartObject();
        json.WriteStartObject("Meta");
        json.WriteString("ID", statistics.Meta.Id);
        json.WriteNumber("Size", statistics.Meta.Size);
        json.WriteNumber("Index", statistics.Meta.Index);
        json.WriteNumber("Term", statistics.Meta.Term);
        json.WriteNumber("Version", 1);
        json.WriteEndObject();
        WriteCounters(json, "Stats", statistics.Types());
        if (statistics.Kv is { IsEmpty: false } kv) WriteCounters(json, "StatsKV", kv.Sorted());
        else json.WriteNull("StatsKV");
        json.WriteNumber("TotalSize", statistics.TotalBytes);
        json.WriteNumber("TotalSizeKV", statistics.Kv?.TotalBytes ?? 0);
        json.WriteEndObject();
    }

    /// <summary>
    /// Formats a size in powers of 1024 with at most one decimal: <c>608B</c>, <c>2.6KB</c>, <c>9KB</c>. Zero is <c>0</c>.
    /// </summary>
    public static string Size(long bytes)
    {
        if (bytes == 0) return "0";
        double value = bytes;
        int unit = 0;
        while (value >= 1024 && unit < s_units.Length - 1)
        {
            value /= 1024;
            unit++;
        }

        return value.ToString("0.#", CultureInfo.InvariantCulture) + s_units[unit];
    }

    private static List<string[]> Usage(string title, UsageCounter[] counters, long total)
    {
        List<string[]> rows = [[title, "Count", "Size"], [Rule, Rule, Rule]];
        rows.AddRange(counters.Select(static counter =>
            new[] { counter.Name, counter.Count.ToString(CultureInfo.InvariantCulture), Size(counter.Bytes) }));
        rows.Add([Rule, Rule, Rule]);
        rows.Add(["Total", "", Size(total)]);
        return rows;
    }

    private static void AppendBlock(StringBuilder text, List<string[]> rows)
    {
        rows = rows.ConvertAll(static row => Array.ConvertAll(row, TerminalText.Escape));
        int columns = rows[0].Length;
        int[] widths = [.. Enumerable.Range(0, columns - 1).Select(column => rows.Max(row => row[column].Length) + Padding)];
        for (int i = 0; i < rows.Count; i++)
        {
            text.Append(i == 0 ? " " : "\n ");
            for (int column = 0; column < columns - 1; column++) text.Append(rows[i][column].PadRight(widths[column]));
            text.Append(rows[i][columns - 1]);
        }
    }

    private static void WriteCounters(Utf8JsonWriter json, string name, UsageCounter[] counters)
    {
        json.WriteStartArray(name);
        foreach (UsageCounter counter in counters)
        {
            json.WriteStartObject();
            json.WriteString("Name", counter.Name);
            json.WriteNumber("Sum", counter.Bytes);
            json.WriteNumber("Count", counter.Count);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
