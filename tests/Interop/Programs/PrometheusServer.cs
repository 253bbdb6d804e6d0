using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Prometheus with the files in <c>examples/prometheus</c>. Only their durations are changed.</summary>
internal sealed partial class PrometheusServer(SecuredCluster cluster)
{
    /// <summary>The agent settings that the example files require.</summary>
    public const string Telemetry = """telemetry { prometheus_retention_time = "60s" disable_hostname = true }""";

    private readonly IsolatedApi _api = cluster.CreateApi("http://127.0.0.1:9090");

    /// <summary>Starts Prometheus, and waits until it scrapes every agent and no alert is pending.</summary>
    /// <param name="secondsPerMinute">How long each minute of a rule's <c>for</c> clause lasts.</param>
    public async Task StartAsync(int secondsPerMinute)
    {
        RunningProgram program = cluster.AddProgram("prometheus");
        program.WriteFile("consul.token", await cluster.CreateTokenAsync("prometheus", ReadExample("policy.hcl")));
        File.Copy(cluster.CaFile, Path.Combine(program.Folder, "consul-agent-ca.pem"));
        program.WriteFile("alerts.yml", ForClause().Replace(
            ReadExample("alerts.yml"),
            match => $"for: {int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) * secondsPerMinute}s"));
        string config = program.WriteFile("prometheus.yml", ReadExample("prometheus.yml")
            .Replace("scrape_interval: 15s", "scrape_interval: 2s", StringComparison.Ordinal)
            .Replace("evaluation_interval: 15s", "evaluation_interval: 500ms", StringComparison.Ordinal));
        program.Start(
            PeerProgram.Locate(PeerProgram.Prometheus), $"--config.file={config}", $"--storage.tsdb.path={program.Folder}/data",
            "--web.listen-address=127.0.0.1:9090");
        await WaitUntilHealthyAsync();
    }

    /// <summary>Waits until every agent is scraped and no alert is pending or firing.</summary>
    public Task WaitUntilHealthyAsync() => cluster.WaitAsync(
        async () => (await QueryAsync("up == 1")).Length + " up" + await ListAlertsAsync("ALERTS"),
        $"{cluster.Servers.Count + 1} up",
        "a healthy cluster");

    /// <summary>Waits until exactly the given alerts fire. An alert about one agent is written as <c>NAME@INSTANCE</c>.</summary>
    public Task WaitForAlertsAsync(params string[] alerts) => cluster.WaitAsync(
        () => ListAlertsAsync("""ALERTS{alertstate="firing"}"""), string.Join(' ', alerts.Order(StringComparer.Ordinal)), "the alerts");

    /// <summary>Waits until a query returns at least one series.</summary>
    public Task WaitForSeriesAsync(string query) => cluster.WaitAsync(async () => (await QueryAsync(query)).Length > 0, query);

    /// <summary>Returns the alerts that a query selects, sorted and separated by spaces.</summary>
    /// <remarks>Omits the alerts on performance, which a loaded test machine raises rightly.</remarks>
    public async Task<string> ListAlertsAsync(string query) => string.Join(' ', (await QueryAsync(query))
        .Select(static series => series.GetProperty("metric"))
        .Where(static labels => !(labels.TryGetProperty("area", out JsonElement area) && area.ValueEquals("performance")))
        .Select(static labels => labels.GetProperty("alertname").GetString()
            + (labels.TryGetProperty("instance", out JsonElement instance) ? $"@{instance}" : ""))
        .Order(StringComparer.Ordinal));

    /// <summary>Returns the summaries of the active alerts, with their templates expanded.</summary>
    public async Task<string[]> ReadSummariesAsync() =>
    [
        .. (await _api.ReadAsync("/api/v1/alerts")).GetProperty("data").GetProperty("alerts").EnumerateArray()
            .Select(static alert => alert.GetProperty("annotations").GetProperty("summary").GetString()!),
    ];

    private static string ReadExample(string file) => File.ReadAllText(Path.Combine(Checkout.Root(), "examples", "prometheus", file));

    [GeneratedRegex(@"for: (\d+)m")]
    private static partial Regex ForClause();

    private async Task<JsonElement[]> QueryAsync(string query) =>
    [
        .. (await _api.ReadAsync($"/api/v1/query?query={Uri.EscapeDataString(query)}"))
            .GetProperty("data").GetProperty("result").EnumerateArray(),
    ];
}
