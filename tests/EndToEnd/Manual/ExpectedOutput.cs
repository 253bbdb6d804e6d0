using System.Text.RegularExpressions;

namespace Consul.Fast.EndToEnd.Tests.Manual;

/// <summary>
/// The output that a guide prints for a command block. Line order, blank lines and the width of white space are ignored. <c>...</c>
/// matches any text within a line; on a line of its own, it allows further lines.
/// </summary>
internal sealed class ExpectedOutput(string text)
{
    private const string Wildcard = "...";

    public bool Matches(string output)
    {
        List<string> expected = Lines(text), remaining = Lines(output);
        bool allowsMoreLines = expected.RemoveAll(static line => line == Wildcard) > 0;

        // The longest pattern goes first, so that a more general pattern does not consume its line.
        foreach (string line in expected.OrderByDescending(static line => line.Length))
        {
            string pattern = $"^{string.Join(".*", line.Split(Wildcard).Select(Regex.Escape))}$";
            int index = remaining.FindIndex(candidate => Regex.IsMatch(candidate, pattern));
            if (index < 0) return false;
            remaining.RemoveAt(index);
        }

        return allowsMoreLines || remaining.Count == 0;
    }

    public override string ToString() => text;

    private static List<string> Lines(string text) =>
    [
        .. text.Split('\n').Select(static line => string.Join(' ', line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)))
            .Where(static line => line.Length > 0),
    ];
}
