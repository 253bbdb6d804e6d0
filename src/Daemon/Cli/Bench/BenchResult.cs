using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <param name="Failures">The number of failures for each reason.</param>
/// <param name="OwnCpu">The CPU time used by the benchmark client.</param>
internal sealed record BenchResult(
    BenchPlan Plan, TimeSpan Elapsed, LatencyHistogram Latencies, SortedDictionary<string, long> Failures, TimeSpan OwnCpu)
{
    /// <summary>The latency quantiles to report.</summary>
    public static readonly double[] Shares = [0.5, 0.9, 0.99, 0.999, 0.9999];

    /// <summary>The CPU time used by the server during the run, or null if its process is unknown.</summary>
    public TimeSpan? ServerCpu { get; init; }

    /// <summary>The server's resident memory at the end of the run, in bytes.</summary>
    public long? ServerMemory { get; init; }

    private double PerSecond => Latencies.Count / Elapsed.TotalSeconds;

    public string ToText()
    {
        var text = new StringBuilder();
        string pace = Plan.Rate == 0 ? "as fast as possible" : Number($"at {Plan.Rate} per second");
        Line(Number($"{Plan.Title}, {Plan.Connections} connections, {pace}, {Elapsed.TotalSeconds:F1} s"));
        Line("");
        Line(Number($"answered  {Latencies.Count} requests, {PerSecond:F0} per second"));
        foreach ((string reason, long count) in Failures) Line(Number($"failed    {count} times: {reason}"));
        if (Latencies.Count == 0) return text.ToString().TrimEnd();
        foreach (double share in Shares) Line(Number($"p{share * 100,-8:0.##} {Milliseconds(Latencies.At(share))}"));
        Line($"longest   {Milliseconds(Latencies.Max)}");
        if (ServerCpu is { } cpu) Line(Number($"server    {cpu.TotalMicroseconds / Latencies.Count:F1} us of CPU per request"));
        if (ServerMemory is { } bytes) Line(Number($"          {bytes / 1e6:F0} MB of memory"));
        Line(Number($"client    {OwnCpu.TotalMicroseconds / Latencies.Count:F1} us of CPU per request"));
        return text.ToString().TrimEnd();

        void Line(string line) => text.Append(line).Append('\n');
    }

    public string ToJson()
    {
        double requests = Math.Max(1, Latencies.Count);
        var report = new BenchReport(
            Plan.Title, Plan.Connections, Plan.Rate, Math.Round(Elapsed.TotalSeconds, 3), Latencies.Count, Math.Round(PerSecond, 1),
            [.. Failures.Select(static failure => new BenchFailure(failure.Key, failure.Value))],
            new BenchTimes(
                Math.Round(Latencies.Mean / 1000, 1), Microseconds(0.5), Microseconds(0.9), Microseconds(0.99), Microseconds(0.999),
                Microseconds(0.9999), Microseconds(1)),
            Math.Round((ServerCpu ?? TimeSpan.Zero).TotalMicroseconds / requests, 2),
            ServerMemory ?? 0,
            Math.Round(OwnCpu.TotalMicroseconds / requests, 2));
        return CliJson.Text(writer => RecordJson.Write(writer, report));
    }

    private double Microseconds(double share) => Math.Round(Latencies.At(share) / 1000.0, 1);

    private static string Milliseconds(long nanoseconds) => Number($"{nanoseconds / 1e6:0.00} ms");

    private static string Number(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
