using System.Text.RegularExpressions;

namespace Consul.Fast.Perf.Tests;

/// <summary>
/// Every table of <c>perf/compare</c> was measured with the last release or later. A release's development builds count as that release,
/// because its tables are measured before it is tagged.
/// </summary>
public sealed partial class PublishedTableTests
{
    [Theory]
    [Trait("Suite", "Release")]
    [InlineData("README.md")]
    [InlineData("docs/reference/performance.md")]
    public void No_table_is_older_than_the_last_release(string page)
    {
        string text = File.ReadAllText(Path.Combine(Checkout.Root(), page));
        string lastLine = File.ReadLines(Path.Combine(Checkout.Root(), ".ci/releases.txt")).Last(static line => line.Length > 0);
        var release = Version.Parse(lastLine.Split(' ')[1]);
        Assert.Matches(Table(), text);
        string[] old = FindOldTables(text, release);
        Assert.True(old.Length == 0, $"{page} has tables from before {release}; measure them with perf/compare: {string.Join(' ', old)}");
    }

    [Theory]
    [InlineData("Measured with Consul.Fast 0.2.0, beside Consul 1.10.11.", true)]
    [InlineData("Measured beside Consul 1.10.11.", true)]
    [InlineData("Measured with Consul.Fast 0.3.0-dev.", false)]
    [InlineData("| Consul.Fast 0.10.0 |", false)]
    public void Table_is_old_unless_it_names_a_current_version(string content, bool isOld) =>
        Assert.Equal(isOld, FindOldTables($"<!-- perf/compare: a -->\n{content}\n<!-- end -->", new Version(0, 3, 0)) is ["a"]);

    private static string[] FindOldTables(string text, Version release) =>
    [
        .. from table in Table().Matches(text)
           let version = ProductVersion().Match(table.Value)
           where !version.Success || Version.Parse(version.Groups[1].Value) < release
           select table.Groups[1].Value,
    ];

    [GeneratedRegex(@"<!-- perf/compare: (\S+) -->.*?<!-- end -->", RegexOptions.Singleline)]
    private static partial Regex Table();

    [GeneratedRegex(@"Consul\.Fast (\d+\.\d+\.\d+)")]
    private static partial Regex ProductVersion();
}
