using System.Text;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Net.Metrics;
using static Consul.Fast.Daemon.Tests.Reference.ReferencePage;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Generates <c>metrics.md</c> from <see cref="KnownMetrics"/>, the process metrics and <c>metrics.txt</c>.</summary>
public sealed partial class MetricReferencePageTests
{
    private const string Fix =
        $"Add a line \"metric: NAME | AGENTS | UNIT | LABELS\" to {DataFolder}/metrics.txt; "
        + "append \"| TYPE | DESCRIPTION\" unless the metric is in KnownMetrics.";

    private static readonly MetricDefinition[] s_declared = [.. KnownMetrics.For(server: true)];
    private static readonly IReadOnlyList<DataBlock> s_topics = DataBlock.Read("metrics.txt");

    private static readonly Row[] s_rows =
        [.. s_topics.SelectMany(static topic => topic.GetAll("metric").Select(line => Row.Parse(topic.Name, line)))];

    [Fact]
    public void Page_is_up_to_date()
    {
        ILookup<string, Row> metrics =
            GetMetrics().OrderBy(static row => row.Name, StringComparer.Ordinal).ToLookup(static row => row.Topic);
        IEnumerable<string> sections = s_topics.Select(topic => $"## {topic.Name}\n\n{(topic["text"] + "\n\n").TrimStart()}" + Table(
            ["name", "type", "unit", "agents", "labels", "description"],
            metrics[topic.Name].Select(static row => new[]
            {
                $"`consul_{Separator().Replace(row.Name, "_")}`", row.Type, row.Unit, row.Agents,
                CodeList(row.Labels.Split(' ', StringSplitOptions.RemoveEmptyEntries)), row.Text,
            })));
        Verify("metrics.md", string.Concat(sections) + FormatProcessMetrics());
    }

    [Fact]
    public void Every_declared_metric_is_documented() =>
        AssertNone(s_declared.Where(static metric => FindRow(metric) is null).Select(static metric => metric.Name + " is missing"), Fix);

    [Fact]
    public void Documented_metrics_match_the_source_code()
    {
        string code = string.Join('\n', ReadSources("src"));
        AssertNone(FindUndocumented(RecordedName().Matches(code).Select(static match => match.Groups[1].Value)), Fix);
        AssertNone(
            from row in s_rows
            where row.Type.Length > 0
                ? !code.Contains(row.LongestLiteral, StringComparison.Ordinal) : !s_declared.Any(metric => FindRow(metric) == row)
            select row.Name + " is not in the code",
            $"Correct or remove its line in {DataFolder}/metrics.txt.");
    }

    /// <summary>Covers the names that the code composes at runtime, and checks types and labels.</summary>
    [Fact]
    public async Task Every_series_of_a_running_server_is_documented()
    {
        await using ExampleAgent agent = await ExampleAgent.StartAsync();
        using var runner = new ExampleRunner(agent);
        await runner.SetUpAsync();
        Row[] metrics = [.. GetMetrics()];
        AssertNone(
            from series in agent.Metrics.All()
            let name = series.Name["consul.".Length..]
            let labels = series.Labels.Select(static label => label.Name).ToArray()
            where !metrics.Any(row => row.Matches(name) && row.Type == FormatKind(series.Kind)
                && !labels.Except(row.Labels.Split(' ')).Any())
            select $"{name} is missing, or is not documented as a {FormatKind(series.Kind)} with the labels [{string.Join(' ', labels)}]",
            Fix);
    }

    private static IEnumerable<string> FindUndocumented(IEnumerable<string> names)
    {
        Row[] metrics = [.. GetMetrics()];
        return names.Where(name => !metrics.Any(row => row.Matches(name))).Select(static name => name + " is missing");
    }

    private static IEnumerable<Row> GetMetrics() => s_rows.Where(static row => row.Type.Length > 0).Concat(
        from metric in s_declared
        let row = FindRow(metric)
        where row is { Type: "" }
        select row with { Name = metric.Name, Type = FormatKind(metric.Kind), Text = metric.Help + "." });

    /// <summary>Returns the row with the metric's name or, failing that, the row with its longest prefix.</summary>
    private static Row? FindRow(MetricDefinition metric) => s_rows.FirstOrDefault(row => row.Name == metric.Name) ?? s_rows
        .Where(row => row.Name.EndsWith('*') && metric.Name.StartsWith(row.Name[..^1], StringComparison.Ordinal))
        .MaxBy(static row => row.Name.Length);

    private static string FormatKind(MetricKind kind) => kind == MetricKind.Sample ? "summary" : kind.ToString().ToLowerInvariant();

    private static string FormatProcessMetrics()
    {
        var text = new StringBuilder();
        ProcessMetrics.Append(text);
        return "## Process\n\nAll agents report these metrics, in the Prometheus format only. The `go_` names let existing "
            + "dashboards work, and carry the .NET equivalents. A value is NaN if the agent cannot read it.\n\n" + Table(
                ["name", "type", "description"],
                PrometheusHead().Matches(text.ToString()).Select(static match =>
                    new[] { $"`{match.Groups[1].Value}`", match.Groups[3].Value, match.Groups[2].Value + "." }));
    }

    [GeneratedRegex(@"[.\-]")]
    private static partial Regex Separator();

    [GeneratedRegex(@"# HELP (\S+) (.+)\n# TYPE \S+ (\S+)")]
    private static partial Regex PrometheusHead();

    /// <summary>Matches a complete metric name that is passed to the metrics API as a literal.</summary>
    [GeneratedRegex("""(?:\b(?:IncrCounter|AddSample|SetGauge|MeasureSince|Series)\(|MetricKind\.\w+, )\s*"([\w.-]+)"[,)]""")]
    private static partial Regex RecordedName();

    /// <param name="Name">May contain placeholders such as <c>&lt;kind&gt;</c>, or end in <c>*</c> to select declared metrics.</param>
    /// <param name="Type">Empty if the type and the description come from <see cref="KnownMetrics"/>.</param>
    private sealed record Row(string Topic, string Name, string Agents, string Unit, string Labels, string Type, string Text)
    {
        private IEnumerable<string> Literals => Name.Split('<', '>').Where(static (_, index) => index % 2 == 0);

        public string LongestLiteral => Literals.MaxBy(static literal => literal.Length)!;

        public static Row Parse(string topic, string line)
        {
            string[] cells = [.. line.Split('|', StringSplitOptions.TrimEntries), "", "", ""];
            return new Row(topic, cells[0], cells[1], cells[2], cells[3], cells[4], cells[5]);
        }

        public bool Matches(string name) => Name.Contains('<', StringComparison.Ordinal)
            ? Regex.IsMatch(name, $"^{string.Join(".+", Literals.Select(Regex.Escape))}$") : name == Name;
    }
}
