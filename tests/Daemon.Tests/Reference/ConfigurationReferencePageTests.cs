using System.Globalization;
using Consul.Fast.Daemon.Config.Schema;
using static Consul.Fast.Daemon.Tests.Reference.ReferencePage;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Generates <c>configuration.md</c> from the key and flag tables, grouped by the topics in <c>settings.txt</c>.</summary>
public sealed class ConfigurationReferencePageTests
{
    private const string LegacyTitle = "Legacy names";
    private const string UnsupportedTitle = "Unsupported settings";

    /// <summary>Blocks whose keys are left out, because they are the fields of the HTTP API's definitions.</summary>
    private static readonly string[] s_definitions = ["service.", "services[].", "check.", "checks[]."];

    private static readonly IReadOnlyList<DataBlock> s_topics = DataBlock.Read("settings.txt");

    private static readonly ConfigKey[] s_keys =
    [
        .. KeyTable.All().Where(static key => !s_definitions.Any(block => key.Path.StartsWith(block, StringComparison.Ordinal)))
            .OrderBy(static key => key.Path, StringComparer.Ordinal),
    ];

    private static readonly ConfigKey[] s_supported = [.. s_keys.Where(static key => key.Effect == KeyEffect.Effective)];

    [Fact]
    public void Page_is_up_to_date()
    {
        IEnumerable<string> titles = s_topics.Select(static topic => topic.Name).Concat([UnsupportedTitle, LegacyTitle]);
        string contents = string.Concat(titles.Select(static title => $"- {Link(title, title)}\n"));
        string topics = string.Concat(s_topics.Select(static topic =>
            FormatSection(topic.Name, topic["text"], s_supported.Where(key => !IsLegacy(key) && FindTopic(key) == topic))));
        string legacy =
            FormatSection(LegacyTitle, "These names still work. Use the current names in new files.", s_supported.Where(IsLegacy));
        Verify("configuration.md", $"{contents}\n{topics}{FormatUnsupported()}{legacy}");
    }

    [Fact]
    public void Every_supported_key_has_a_topic() => AssertNone(
        s_supported.Where(static key => !IsLegacy(key) && FindTopic(key) is null).Select(static key => $"{key.Path} has no topic"),
        $"Add the key to the \"keys\" of a topic in {DataFolder}/settings.txt.");

    [Fact]
    public void Every_supported_key_has_a_description_that_fits_in_a_table_cell() =>
        Assert.All(s_supported, static key => Assert.Matches(@"^[^|\n]+\.$", Describe(key)));

    /// <summary>Returns the topic that lists the key or, failing that, its closest enclosing block.</summary>
    private static DataBlock? FindTopic(ConfigKey key) => (
        from topic in s_topics
        from name in topic.GetWords("keys")
        where key.Path == name || key.Path.StartsWith(name + ".", StringComparison.Ordinal)
        orderby name.Length descending
        select topic).FirstOrDefault();

    private static bool IsLegacy(ConfigKey key) => key.LegacyOf is not null;

    private static string FormatSection(string title, string text, IEnumerable<ConfigKey> keys) =>
        $"### {title}\n\n{(text.Length == 0 ? "" : text + "\n\n")}" + Table(
            ["key", "flag", "type", "default", "reload", "description"],
            keys.Select(static key => new[]
            {
                $"`{key.Path}`", CodeList(FlagTable.All.Where(flag => flag.Path == key.Path).Select(static flag => "-" + flag.Name)),
                FormatType(key.Type), FormatDefaults(key), key.Reloadable ? "yes" : "", Describe(key),
            }));

    private static string FormatUnsupported() =>
        $"### {UnsupportedTitle}\n\n"
        + "The agent recognizes these Consul settings, but does not act on them. A block stands for all its keys.\n\n" + Table(
            ["effect", "keys"],
            from key in s_keys.Except(s_supported)
            where !s_keys.Any(block => block.Effect == key.Effect && IsInside(key, block))
            group key.Path by key.Effect into keys
            orderby keys.Key
            select new[] { DescribeEffect(keys.Key), CodeList(keys) });

    private static bool IsInside(ConfigKey key, ConfigKey block) =>
        key.Path.StartsWith(block.Path + ".", StringComparison.Ordinal) || key.Path.StartsWith(block.Path + "[]", StringComparison.Ordinal);

    private static string DescribeEffect(KeyEffect effect) => effect switch
    {
        KeyEffect.NotYet => "Not implemented. The agent starts, and logs the keys that request the missing feature.",
        KeyEffect.MissingGuard => "A security feature that is not implemented. The agent does not start if it is enabled.",
        KeyEffect.Fixed => "Accepted, but the built-in value applies.",
        KeyEffect.Ignored => "Accepted and ignored.",
        KeyEffect.Enterprise => "Consul Enterprise only. Ignored with a warning.",
        KeyEffect.Rejected => "Consul Enterprise only. The agent does not start.",
        _ => throw new ArgumentOutOfRangeException(nameof(effect), effect, "Add a description of this effect."),
    };

    private static string Describe(ConfigKey key) =>
        key.Description ?? (key.Replaces is { } older ? $"Newer name of `{string.Join("` and `", older)}`."
            : key.LegacyOf is { } current ? $"Legacy name of `{current}`." : "");

    private static string FormatDefaults(ConfigKey key)
    {
        string?[] parts =
        [
            Format(key.Default, ""), Format(key.ServerDefault, " on servers"), Format(key.DevDefault, " in dev mode"), key.ComputedDefault,
        ];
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
