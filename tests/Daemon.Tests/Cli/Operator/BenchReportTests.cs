using System.Text.Json;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Consul.Fast.Daemon.Cli.Bench;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>The reports and charts of <c>bench</c>, and their comparison.</summary>
public sealed class BenchReportTests : IDisposable
{
    private static readonly string[] s_short = ["bench", "-connections=1", "-rate=20", "-duration=100ms", "-grace=2m"];

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;
    private readonly StubAgent _agent = new() { Otherwise = (200, "[]") };

    private string Baseline => Path.Combine(_folder, "baseline.json");

    private string Chart => Path.Combine(_folder, "chart.svg");

    public void Dispose()
    {
        _agent.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("""{"Config":{"Server":true},"Stats":{"build":{"version_consul_fast":"0.3.0"}}}""", 200, "Consul.Fast 0.3.0 server")]
    [InlineData("""{"Config":{"Version":"1.10.11"}}""", 200, "Consul 1.10.11 client agent")]
    [InlineData("Permission denied", 403, "unknown product")]
    public async Task Report_names_its_target_date_and_settings(string self, int status, string product)
    {
        _agent.Respond("GET /v1/agent/self", self, status);

        CliRun run = await _agent.Run([.. s_short, "-stale"]);

        Assert.Contains($"\ntarget    {product} at http://{_agent.Address}\nservers   unknown\n", run.Out, StringComparison.Ordinal);
        Assert.Matches(
            @"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ\n"
            + "settings  -connections=1 -duration=100ms -grace=2m0s -rate=20 -stale=true -value-size=512 -work=get\n", run.Out);
    }

    [Fact]
    public async Task Rejection_is_quoted_and_keeps_its_status_as_the_reason()
    {
        _agent.Respond("GET /v1/kv/a", "rate limit \u001b exceeded\nsecond line", 429);

        CliRun run = await _agent.Run([.. s_short, "-work=path", "-path=/v1/kv/a", "-format=json"]);

        Assert.Equal("Error: 2 of the requests failed (status 429: rate limit \\x1b exceeded)\n", run.Error);
        JsonElement failure = JsonElement.Parse(run.Out).GetProperty("Failures")[0];
        Assert.Equal("status 429", failure.GetProperty("Reason").GetString());
        Assert.Equal("rate limit \\x1b exceeded", failure.GetProperty("Message").GetString());
    }

    [Fact]
    public async Task Rejection_does_not_repeat_a_secret_of_the_path()
    {
        const string Session = "6f1c2b9e-0d3a-4c57-8e21-5b7a9d40c3f6";
        _agent.Respond($"GET /v1/session/info/{Session}", $"no session {Session}", 500);

        CliRun run = await _agent.Run([.. s_short, "-work=path", $"-path=/v1/session/info/{Session}"]);

        Assert.Contains("status 500: no session ", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Session, run.Out + run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Messages_that_all_differ_are_counted_under_their_status()
    {
        var tally = new BenchTally();
        for (int i = 0; i < 1000; i++) tally.AddFailure(Rejection.Describe(500, $"error {i} {new string('x', 1000)}"));

        Assert.Equal(21, tally.Failures.Count);
        Assert.Equal([new BenchFailure("status 500", 1000, "error 0 ...")], BenchJson.CreateReport(CreateOutcome(tally)).Failures);
    }

    [Fact]
    public async Task Own_report_is_a_baseline_even_with_the_fields_of_a_later_release()
    {
        _agent.Respond("GET /v1/agent/self", """{"Config":{"Version":"1.10.11"}}""");
        JsonNode report = JsonNode.Parse((await _agent.Run([.. s_short, "-format=json"])).Out)!;
        report["Later"] = 1;
        report["Setup"]!["Later"] = 1;
        report["Timeline"]!["Intervals"]![0]!["Later"] = 1;
        await File.WriteAllTextAsync(Baseline, report.ToJsonString());
        _agent.Respond("GET /v1/agent/self", """{"Stats":{"build":{"version_consul_fast":"0.4.0"}}}""");

        CliRun run = await _agent.Run([.. s_short, "-rate=30", $"-baseline={Baseline}", $"-chart={Chart}"]);

        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.Matches(
            @"\ntarget +Consul.Fast 0.4.0 client agent +Consul 1.10.11 client agent\n(.*\n){5}-rate +30 +20\nconnections +1 +1 +0%\n", run.Out);
        Assert.Contains("baseline through Consul 1.10.11 client agent at http://", XDocument.Load(Chart).Root!.Value, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("run", "-work=get", @"\ntarget +unknown product +not recorded\n(.*\n)+p99 +\S+ ms +10.49 ms +\S+%\n")]
    [InlineData("run", "-work=get -ramp -ramp-max=20 -max-p99=2m",
        @"\np99 at 20 +\S+ ms +-\np99 at 200 +- +10.49 ms\nheld +20 or more +-\n")]
    [InlineData("ramp", "-ramp -ramp-max=20 -max-p99=2m",
        @"\np99 at 20 +\S+ ms +\S+ ms +\S+%\np99 at 40 +- .*\nheld +20 or more +40 or more\n")]
    [InlineData("ramp", "-work=get", @"\nper second +\d+ +20 ")]
    public async Task Report_of_release_0_3_0_is_a_baseline(string name, string flags, string pattern)
    {
        string path = Path.Combine(AppContext.BaseDirectory, "Vectors", $"bench-0.3.0-{name}.json");

        CliRun run = await _agent.Run([.. s_short, .. flags.Split(' '), $"-baseline={path}", $"-chart={Chart}"]);

        Assert.Matches(pattern, run.Out);
        Assert.Contains("baseline servers: not recorded", XDocument.Load(Chart).Root!.Value, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-baseline=a.json -chart=./a.json", "-chart would overwrite the file of -baseline")]
    [InlineData("-chart=.", "-chart must name a file")]
    [InlineData("-http-addr=http://ann:s3cret@127.0.0.1:8500", "must not contain a password")]
    public async Task Harmful_flags_are_rejected_before_the_run(string flags, string error)
    {
        CliRun run = await _agent.Run([.. s_short, .. flags.Split(' ')]);
        Assert.Equal((1, ""), (run.Exit, run.Out));
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "no such file or directory")]
    [InlineData("reading one key", "is not a report of \"bench -format=json\": ")]
    [InlineData("{}", "it has no results")]
    [InlineData("""{"Work":"a","LatencyMicroseconds":{"P50":"1"}}""", "P50")]
    [InlineData("""{"Work":"a","LatencyMicroseconds":{},"Changes":{}}""", "measured watchers, not requests per second")]
    public async Task Unusable_baseline_is_rejected_before_any_request(string? content, string error)
    {
        if (content is not null) await File.WriteAllTextAsync(Baseline, content);

        CliRun run = await _agent.Run([.. s_short, $"-baseline={Baseline}"]);

        Assert.Equal((1, ""), (run.Exit, run.Out));
        Assert.All([Baseline, error], part => Assert.Contains(part, run.Error, StringComparison.Ordinal));
        Assert.Empty(_agent.Requests);
    }

    [Fact]
    public async Task Edited_baseline_breaks_neither_the_terminal_nor_the_chart()
    {
        await File.WriteAllTextAsync(Baseline, """
            {"Work":"<a>\u001b","LatencyMicroseconds":{"P50":-1,"P90":1e300,"Max":1},
             "Timeline":{"IntervalSeconds":-1,"Intervals":[{"P99Microseconds":1e300,"MaxMicroseconds":1}],"ElectionSeconds":[-1e300]}}
            """);

        CliRun run = await _agent.Run([.. s_short, $"-baseline={Baseline}", $"-chart={Chart}"]);

        Assert.Equal((0, "Warning: the baseline has another workload: <a>\\x1b\n"), (run.Exit, run.Error));
        Assert.DoesNotMatch("\u001b|NaN|Infinity", run.Out + XDocument.Load(Chart));
    }

    [Fact]
    public void Chart_marks_an_election_where_the_latency_rises()
    {
        BenchInterval[] intervals = [new(0, 1, 0, 1e3, 1e3, 1e3), new(1, 1, 0, 1e6, 1e6, 1e6), new(2, 0, 5, 0, 0, 0)];
        BenchOutcome outcome = CreateOutcome(new BenchTally()) with { Timeline = new BenchTimeline(1, intervals, [1.5]) };

        string svg = BenchChart.Draw(outcome, BenchJson.CreateReport(outcome), baseline: null);

        // The middle of the panel is at 385, and its top at 420.
        Assert.Contains("d=\"M175.0 650.0L385.0 420.0h0\"", svg, StringComparison.Ordinal);
        Assert.Equal("385.0", XDocument.Parse(svg).Root!.Elements().Single(static each => each.Value == "election").Attribute("x")!.Value);
        Assert.Contains("fill=\"red\"", svg, StringComparison.Ordinal);
    }

    private static BenchOutcome CreateOutcome(BenchTally tally) =>
        new("a test", "units", [new BenchResult(1, 1, tally, new StepUsage(TimeSpan.FromSeconds(1), default, default))], Summary: null);
}
