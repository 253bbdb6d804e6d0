using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Tests.Telemetry;

[Collection(nameof(Allocations))]
public sealed class MetricsTests
{
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 11, 23, 2, 53, 31, TimeSpan.Zero));

    [Fact]
    public void Last_complete_interval_is_shown_aggregated()
    {
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host", _clock);
        foreach (double value in new[] { 1.0, 2, 3 }) metrics.AddSample("raft.commitTime", value);
        metrics.IncrCounter("rpc.request");
        metrics.IncrCounter("rpc.request", 2);
        metrics.SetGauge("runtime.alloc_bytes", 5);
        metrics.SetGauge("runtime.alloc_bytes", 4);
        _clock.Advance(TimeSpan.FromSeconds(10));
        metrics.IncrCounter("rpc.request", 100);
        JsonElement shown = Json(metrics.LastInterval());
        Assert.Equal("2026-11-23 02:53:30 +0000 UTC", shown.GetProperty("Timestamp").GetString());
        JsonElement gauge = Assert.Single(shown.GetProperty("Gauges").EnumerateArray());
        Assert.Equal(("consul.runtime.alloc_bytes", 4.0), (gauge.GetProperty("Name").GetString(), gauge.GetProperty("Value").GetDouble()));
        Assert.Equal(
            """{"Name":"consul.rpc.request","Count":2,"Rate":0.3,"Sum":3,"Min":1,"Max":2,"Mean":1.5,"Stddev":0.7071067811865476,"Labels":{}}""",
            Assert.Single(shown.GetProperty("Counters").EnumerateArray()).GetRawText());
        JsonElement sample = Assert.Single(shown.GetProperty("Samples").EnumerateArray());
        Assert.Equal((3, 2.0, 1.0), (sample.GetProperty("Count").GetInt32(), sample.GetProperty("Mean").GetDouble(), sample.GetProperty("Stddev").GetDouble()));
        Assert.Equal(0, shown.GetProperty("Points").GetArrayLength());
    }

    [Fact]
    public void First_interval_is_shown_while_incomplete()
    {
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host", _clock);
        metrics.IncrCounter("a");
        Assert.Single(Json(metrics.LastInterval()).GetProperty("Counters").EnumerateArray());
    }

    [Fact]
    public void A_minute_of_intervals_is_retained()
    {
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host", _clock);
        for (int i = 0; i < 20; i++)
        {
            metrics.IncrCounter("a", i);
            _clock.Advance(TimeSpan.FromSeconds(10));
        }

        var text = new StringWriter { NewLine = "\n" };
        foreach (MetricsSnapshot interval in metrics.CompleteIntervals()) interval.WriteText(text);
        string[] lines = text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(6, lines.Length);
        Assert.Contains("[C] 'consul.a': Count: 1 Min: 14.000", lines[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Hostname_prefixes_only_gauges_and_only_when_metrics_are_exported()
    {
        var config = new TelemetryConfig { PrometheusRetentionTime = TimeSpan.FromMinutes(1) };
        Assert.Equal(["consul.c", "consul.h.g"], Names(config));
        Assert.Equal(["consul.c", "consul.g"], Names(config with { DisableHostname = true }));
        Assert.Equal(["x.c", "x.g"], Names(new TelemetryConfig { MetricsPrefix = "x" }));
    }

    [Fact]
    public void Longest_filter_prefix_wins_and_filters_are_reloadable()
    {
        var metrics = new MetricsRegistry(
            new TelemetryConfig { BlockedPrefixes = ["consul.raft"], AllowedPrefixes = ["consul.raft.apply"] }, "h", _clock);
        Record();
        Assert.Equal(["consul.other", "consul.raft.apply"], Shown());
        metrics.Reload(new TelemetryConfig { FilterDefault = false, AllowedPrefixes = ["consul.raft.f"] });
        _clock.Advance(TimeSpan.FromSeconds(10));
        Record();
        Assert.Equal(["consul.raft.fsm"], Shown());

        void Record()
        {
            foreach (string name in new[] { "raft.apply", "raft.fsm", "other" }) metrics.IncrCounter(name);
        }

        string[] Shown()
        {
            _clock.Advance(TimeSpan.FromSeconds(10));
            return [.. Json(metrics.LastInterval()).GetProperty("Counters").EnumerateArray().Select(static c => c.GetProperty("Name").GetString()!)];
        }
    }

    [Fact]
    public void Prometheus_text_has_types_labels_and_quantiles()
    {
        MetricsRegistry metrics = WithPrometheus();
        metrics.Series(MetricKind.Sample, "api.http", new MetricLabel("method", "GET"), new MetricLabel("path", "v1_kv_\"")).Record(3);
        metrics.IncrCounter("rpc.cross-dc", 2);
        metrics.SetGauge("g", 1.5);
        string text = PrometheusText.Write(metrics);
        Assert.Contains("# TYPE consul_api_http summary\n", text, StringComparison.Ordinal);
        Assert.Contains("consul_api_http{method=\"GET\",path=\"v1_kv_\\\"\",quantile=\"0.5\"} 3\n", text, StringComparison.Ordinal);
        Assert.Contains("consul_api_http_count{method=\"GET\",path=\"v1_kv_\\\"\"} 1\n", text, StringComparison.Ordinal);
        Assert.Contains("# TYPE consul_rpc_cross_dc counter\nconsul_rpc_cross_dc 2\n", text, StringComparison.Ordinal);
        Assert.Contains("consul_g 1.5\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Prometheus_text_predeclares_metrics_and_retains_unlabelled_series()
    {
        MetricsRegistry metrics = WithPrometheus();
        metrics.Declare([new(MetricKind.Counter, "raft.apply", "Commands"), new(MetricKind.Sample, "s", "")]);
        Assert.Contains(
            "# HELP consul_raft_apply Commands\n# TYPE consul_raft_apply counter\nconsul_raft_apply 0\n", PrometheusText.Write(metrics),
            StringComparison.Ordinal);
        metrics.IncrCounter("raft.apply");
        metrics.IncrCounter("later");
        metrics.Series(MetricKind.Counter, "calls", new MetricLabel("server", "s1")).Record(1);
        string[] lines = Values();
        Assert.Equal(
            ["consul_calls{server=\"s1\"} 1", "consul_later 1", "consul_raft_apply 1", "consul_s{quantile=\"0.5\"} NaN",
                "consul_s{quantile=\"0.9\"} NaN", "consul_s{quantile=\"0.99\"} NaN", "consul_s_sum 0", "consul_s_count 0"],
            lines);
        _clock.Advance(TimeSpan.FromMinutes(2));
        // The idle labelled series expires, because its server may no longer exist.
        Assert.Equal(lines[1..], Values());
        metrics.Reload(new TelemetryConfig { BlockedPrefixes = ["consul.raft", "consul.s"] });
        Assert.Equal(["consul_later 1"], Values());

        string[] Values() =>
            [.. PrometheusText.Write(metrics).Split('\n').Where(static line => line.StartsWith("consul_", StringComparison.Ordinal))];
    }

    [Fact]
    public void Prometheus_text_has_process_metrics()
    {
        Dictionary<string, double> values = PrometheusText.Write(WithPrometheus()).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(static line => line[0] != '#').Select(static line => line.Split(' '))
            .ToDictionary(static parts => parts[0], static parts => double.Parse(parts[1], CultureInfo.InvariantCulture));
        using Process process = Process.GetCurrentProcess();
        Assert.Equal(new DateTimeOffset(process.StartTime).ToUnixTimeSeconds(), values["process_start_time_seconds"], tolerance: 1.5);
        Assert.InRange(values["process_open_fds"], 3, values["process_max_fds"]);
        Assert.InRange(values["process_resident_memory_bytes"], 1 << 20, values["process_virtual_memory_bytes"]);
        Assert.True(values["process_cpu_seconds_total"] > 0);
        Assert.True(values["go_threads"] > 1);
        Assert.All(values.Values, static value => Assert.False(double.IsNaN(value)));
    }

    [Fact]
    public void Wall_clock_step_hides_no_metrics()
    {
        var skewed = new SkewedTime(_clock);
        var metrics = new MetricsRegistry(new TelemetryConfig(), "h", skewed);
        metrics.IncrCounter("before");
        skewed.StepWallClock(TimeSpan.FromHours(-1));
        _clock.Advance(TimeSpan.FromSeconds(20));
        metrics.IncrCounter("after");
        _clock.Advance(TimeSpan.FromSeconds(10));
        JsonElement shown = Json(metrics.LastInterval());
        Assert.Equal("consul.after", Assert.Single(shown.GetProperty("Counters").EnumerateArray()).GetProperty("Name").GetString());
        Assert.Equal("2026-11-23 01:53:50 +0000 UTC", shown.GetProperty("Timestamp").GetString());
    }

    [Fact]
    public void Recording_a_known_metric_allocates_nothing()
    {
        var metrics = new MetricsRegistry(new TelemetryConfig(), "h");
        for (int i = 0; i < 100; i++) Record(metrics);
        Allocations.AssertNone(() =>
        {
            for (int i = 0; i < 1000; i++) Record(metrics);
        });

        static void Record(MetricsRegistry metrics)
        {
            metrics.IncrCounter("a");
            metrics.AddSample("b", 1);
            metrics.SetGauge("c", 1);
        }
    }

    private MetricsRegistry WithPrometheus() =>
        new(new TelemetryConfig { PrometheusRetentionTime = TimeSpan.FromMinutes(1), DisableHostname = true }, "h", _clock);

    private IEnumerable<string> Names(TelemetryConfig config)
    {
        var metrics = new MetricsRegistry(config, "h", _clock);
        metrics.IncrCounter("c");
        metrics.SetGauge("g", 1);
        return metrics.All().Select(static series => series.Name);
    }

    private static JsonElement Json(MetricsSnapshot snapshot)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream)) snapshot.WriteJson(writer);
        return JsonElement.Parse(Encoding.UTF8.GetString(stream.ToArray()));
    }
}
