using System.Globalization;

namespace Consul.Fast.Net.Buffers;

/// <summary>
/// The pages of the program's own file that nothing can change. Other files are left alone: their addresses may be something else's a
/// moment later.
/// </summary>
public sealed class ProgramPages
{
    private ProgramPages(List<(nuint Start, nuint End)> ranges) => Ranges = ranges;

    internal IReadOnlyList<(nuint Start, nuint End)> Ranges { get; }

    /// <summary>None where the system does not list them: they stay until it wants them.</summary>
    public static ProgramPages Find()
    {
        try
        {
            return Of(File.ReadLines("/proc/self/smaps"), Environment.ProcessPath ?? "/");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return new ProgramPages([]);
        }
    }

    /// <summary>Unmaps them. Those that are needed again come back from the page cache.</summary>
    public void Release()
    {
        foreach ((nuint start, nuint end) in Ranges) UnusedPages.Release(start, end);
    }

    /// <param name="mappings">As the kernel lists them, with their details.</param>
    internal static ProgramPages Of(IEnumerable<string> mappings, string program)
    {
        var ranges = new List<(nuint Start, nuint End)>();
        string? readOnly = null;
        foreach (string line in mappings)
        {
            switch (line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            {
                case [var range, var rights, ..] when !range.EndsWith(':'):
                    readOnly = line.EndsWith($" {program}", StringComparison.Ordinal) && rights is "r--p" or "r-xp" ? range : null;
                    break;
                // The loader writes into some before it protects them: those exist nowhere else.
                case ["Anonymous:", "0", _] when readOnly?.Split('-') is [var start, var end]:
                    ranges.Add((AddressOf(start), AddressOf(end)));
                    break;
            }
        }

        return new ProgramPages(ranges);
    }

    private static nuint AddressOf(string text) => nuint.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
