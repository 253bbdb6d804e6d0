using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>
/// Generates the manual's settings table from the key and flag tables. The value and meaning columns are written by hand in the page and
/// are preserved.
/// </summary>
public sealed class ReferencePageTests
{
    private const string Variable = "CONSUL_FAST_WRITE_DOCS";
    private const string Head = "| key | flag | value, default | reload | meaning |\n|---|---|---|---|---|\n";

    /// <summary>Blocks left out of the table because their keys use the HTTP API's names.</summary>
    private static readonly string[] s_definitions = ["service.", "services[].", "check.", "checks[]."];

    [Fact]
    public void Settings_table_is_up_to_date()
    {
        string path = Path.Combine(Checkout.Root(), "docs", "configuration.md");
        string[] parts = File.ReadAllText(path).Split(Head);
        Dictionary<string, string[]> written = parts[1].Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static row => row[2..^2].Split(" | ")).ToDictionary(static cells => cells[0].Trim('`'));
        string table = string.Concat(
            KeyTable.All().Where(IsListed).OrderBy(static key => key.Path, StringComparer.Ordinal).Select(key => Row(key, written.GetValueOrDefault(key.Path))));
        if (Environment.GetEnvironmentVariable(Variable) == "1") File.WriteAllText(path, parts[0] + Head + table);
        else Assert.True(table == parts[1], $"docs/configuration.md is behind the key table: run this test with {Variable}=1");
        Assert.DoesNotContain(table.Split('\n'), static row => row.EndsWith("|  |", StringComparison.Ordinal));
    }

    private static bool IsListed(ConfigKey key) =>
        key.Effect == KeyEffect.Effective && !s_definitions.Any(block => key.Path.StartsWith(block, StringComparison.Ordinal));

    private static string Row(ConfigKey key, string[]? written)
    {
        string flags = string.Join(", ", FlagTable.All.Where(flag => flag.Path == key.Path).Select(static flag => $"`-{flag.Name}`"));
        string meaning = written?[4] ?? (key.Replaces is { } older ? $"newer name of `{string.Join("`, `", older)}`" : "");
        return $"| `{key.Path}` | {flags} | {written?[2]} | {(key.Reloadable ? "yes" : "")} | {meaning} |\n";
    }
}
