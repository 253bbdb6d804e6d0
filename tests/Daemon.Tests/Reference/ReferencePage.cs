namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Compares the files in <c>docs/reference</c> with their generated content, or rewrites them.</summary>
internal static class ReferencePage
{
    public const string DataFolder = "tests/Daemon.Tests/Reference/Data";

    private const string Variable = "CONSUL_FAST_WRITE_DOCS";
    private const string Command = Variable + "=1 dotnet test tests/Daemon.Tests -c Release --filter ReferencePage";
    private const string Marker = "<!-- The rest of this page is generated: " + Command + " -->\n";

    /// <summary>Verifies a Markdown page, which consists of a hand-written introduction, the marker and the generated text.</summary>
    public static void Verify(string name, string generated) =>
        VerifyFile(name, $"{ReadIntroduction(name)}{Marker}\n{generated.TrimEnd()}\n");

    /// <summary>Verifies a file that is generated entirely.</summary>
    public static void VerifyFile(string name, string expected)
    {
        string path = GetPath(name);
        if (Environment.GetEnvironmentVariable(Variable) == "1") File.WriteAllText(path, expected);
        else Assert.True(File.ReadAllText(path) == expected, $"docs/reference/{name} is out of date. Regenerate it with: {Command}");
    }

    public static string ReadIntroduction(string name) => File.ReadAllText(GetPath(name)).Split(Marker)[0];

    /// <summary>Returns the text of all C# source files under a folder of the repository.</summary>
    public static IEnumerable<string> ReadSources(string folder) =>
        Directory.EnumerateFiles(Path.Combine(Checkout.Root(), folder), "*.cs", SearchOption.AllDirectories)
            .Where(static path => !path.Contains("/obj/", StringComparison.Ordinal)).Select(File.ReadAllText);

    /// <summary>Fails with one line per problem, followed by the fix.</summary>
    public static void AssertNone(IEnumerable<string> problems, string fix)
    {
        string[] lines = [.. problems.Distinct()];
        Assert.True(lines.Length == 0, $"{string.Join('\n', lines)}\n{fix} Then run: {Command}");
    }

    /// <summary>Formats a Markdown table followed by a blank line; empty if there are no rows.</summary>
    public static string Table(string[] columns, IEnumerable<string[]> rows)
    {
        string body = string.Concat(rows.Select(FormatRow));
        return body.Length == 0 ? "" : $"{FormatRow(columns)}|{string.Concat(columns.Select(static _ => "---|"))}\n{body}\n";
    }

    /// <summary>Formats a link to a heading of the same page.</summary>
    public static string Link(string text, string heading)
    {
        string anchor = string.Concat(heading.ToLowerInvariant().Where(static c => char.IsLetterOrDigit(c) || c is ' ' or '-' or '_'));
        return $"[{text}](#{anchor.Replace(' ', '-')})";
    }

    /// <summary>Formats names as a comma-separated list of code spans.</summary>
    public static string CodeList(IEnumerable<string> names) => string.Join(", ", names.Select(static name => $"`{name}`"));

    private static string FormatRow(string[] cells) =>
        $"|{string.Concat(cells.Select(static cell => $" {cell.Replace("|", "\\|", StringComparison.Ordinal)}".TrimEnd() + " |"))}\n";

    private static string GetPath(string name) => Path.Combine(Checkout.Root(), "docs", "reference", name);
}
