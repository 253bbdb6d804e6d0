using System.Globalization;
using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Generates the settings table in <c>docs/reference/configuration.md</c> from the key and flag tables.</summary>
public sealed class ReferencePageTests
{
    private const string Variable = "CONSUL_FAST_WRITE_DOCS";
    private const string Head = "| key | flag | type | default | reload | description |\n|---|---|---|---|---|---|\n";

    /// <summary>Blocks left out of the table because their keys use the HTTP API's names.</summary>
    private static readonly string[] s_definitions = ["service.", "services[].", "check.", "checks[]."];

    private static IEnumerable<ConfigKey> ListedKeys => KeyTable.All().Where(IsListed).OrderBy(static key => key.Path, StringComparer.Ordinal);

    [Fact]
    public void Settings_table_is_up_to_date()
    {
        string path = Path.Combine(Checkout.Root(), "docs", "reference", "configuration.md");
        string[] parts = File.ReadAllText(path).Split(Head);
        string table = string.Concat(ListedKeys.Select(FormatRow));
        if (Environment.GetEnvironmentVariable(Variable) == "1") File.WriteAllText(path, parts[0] + Head + table);
        else Assert.True(table == parts[1], $"docs/reference/configuration.md differs from the key table: run this test with {Variable}=1");
    }

    [Fact]
    public void Every_listed_key_has_a_description_that_fits_in_a_table_cell() =>
        Assert.All(ListedKeys, static key => Assert.Matches(@"^[^|\n]+\.$", Describe(key)));

    private static bool IsListed(ConfigKey key) =>
        key.Effect == KeyEffect.Effective && !s_definitions.Any(block => key.Path.StartsWith(block, StringComparison.Ordinal));

    private static string FormatRow(ConfigKey key)
    {
        string flags = string.Join(", ", FlagTable.All.Where(flag => flag.Path == key.Path).Select(static flag => $"`-{flag.Name}`"));
        return $"| `{key.Path}` | {flags} | {FormatType(key.Type)} | {FormatDefaults(key)} | {(key.Reloadable ? "yes" : "")} | {Describe(key)} |\n";
    }

    private static string Describe(ConfigKey key) =>
        key.Description ?? (key.Replaces is { } older ? $"Newer name of `{string.Join("` and `", older)}`." : "");

    private static string FormatDefaults(ConfigKey key)
    {
        string?[] parts = [Format(key.Default, ""), Format(key.ServerDefault, " on servers"), Format(key.DevDefault, " in dev mode"), key.ComputedDefault];
        return string.Join("; ", parts.OfType<string>());

        static string? Format(object? value, string condition) => value switch
        {
            null => null,
            double.PositiveInfinity => $"unlimited{condition}",
            bool flag => $"`{(flag ? "true" : "false")}`{condition}",
            _ => string.Create(CultureInfo.InvariantCulture, $"`{value}`{condition}"),
        };
    }

    private static string FormatType(KeyType type) => type switch
    {
        KeyType.StringList => "list(string)",
        KeyType.BlockList => "list(block)",
        KeyType.FreeMapList => "list(object)",
        KeyType.StringMap => "map(string)",
        KeyType.StringListMap => "map(list(string))",
        KeyType.BlockMap => "map(block)",
        KeyType.FreeMap => "object",
        _ => type.ToString().ToLowerInvariant(),
    };
}
