using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Telemetry;

/// <summary>Tests log outputs that hang or fail.</summary>
public sealed class LogPumpTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Hung_output_blocks_neither_other_outputs_nor_shutdown()
    {
        using var hanging = new TestOutput("hanging") { Hangs = true };
        using var sound = new TestOutput("sound");
        var logging = new AgentLogging(LogLevel.Information, false, [hanging, sound]);
        logging.Start();
        Write(logging, "a line");
        await Until.True(() => sound.Text.Contains("a line", StringComparison.Ordinal), "the line gets to the other output");
        await Task.Run(logging.Dispose).WaitAsync(Deadline);
        Assert.Equal("", hanging.Text);
        hanging.Hangs = false;
    }

    [Fact]
    public async Task Dropped_lines_are_counted_and_reported_once_the_queue_drains()
    {
        using var output = new TestOutput("out");
        await using var logging = new AgentLogging(LogLevel.Information, false, [output]);
        var metrics = new MetricsRegistry(new TelemetryConfig(), "h");
        var reports = new DropReports(metrics, logging.Sinks, logging.CreateLogger("agent"));
        ITelemetrySink sink = Assert.Single(logging.Sinks);
        for (int i = 0; i < LogPump.LinesMax + 5; i++) Write(logging, "a line");
        Assert.Equal(5, sink.Dropped);
        reports.Report();
        reports.Report();
        Assert.Equal(5, metrics.All().Single(static series => series.Name == "consul.telemetry.dropped").ReadTotals().Total);
        logging.Start();
        await Until.True(() => sink.IsFlowing, "the lines leave");
        for (int i = 0; i < 3; i++) reports.Report();
        await Until.True(
            () => output.Text.EndsWith("some lines were dropped: sink=out lines=5\n", StringComparison.Ordinal), "the log tells of the loss");
        Assert.Equal(1, Count(output.Text, "some lines were dropped"));
        Assert.Equal(LogPump.LinesMax, Count(output.Text, "a line"));
    }

    [Fact]
    public async Task Failed_lines_are_retried_in_order_and_the_error_is_logged_once()
    {
        using var failing = new TestOutput("failing") { Error = "no room" };
        using var sound = new TestOutput("sound");
        await using var logging = new AgentLogging(LogLevel.Information, false, [failing, sound]);
        logging.Start();
        for (int i = 0; i < 10; i++) Write(logging, $"line {i}");
        await Until.True(() => failing.Attempts > 3, "it tries again and again");
        await Until.True(() => sound.Text.Contains("sink=failing", StringComparison.Ordinal), "the error to be logged");
        Assert.Equal(1, Count(sound.Text, "sink=failing error=\"no room\""));
        failing.Error = null;
        await Until.True(() => failing.Text.Contains("line 9", StringComparison.Ordinal), "all lines arrive");
        int[] positions = [.. Enumerable.Range(0, 10).Select(i => failing.Text.IndexOf($"line {i}\n", StringComparison.Ordinal))];
        Assert.Equal(positions.Order(), positions);
        Assert.DoesNotContain(-1, positions);
        Assert.All(logging.Sinks, static sink => Assert.Equal(0, sink.Dropped));
    }

    [Fact]
    public async Task Unread_stderr_does_not_block_writers()
    {
        using var reader = new ManualResetEventSlim();
        using var target = new HangingWriter(reader);
        var writer = new QueuedTextWriter(target, NullLogger.Instance);
        await Task.Run(() =>
        {
            for (int i = 0; i < 100; i++) writer.WriteLine("metrics");
            writer.Dispose();
        }).WaitAsync(Deadline);
        reader.Set();
        await Until.True(() => target.Lines == 100, "the lines arrive once the output is read");
    }

    private static int Count(string text, string part) => text.Split(part).Length - 1;

    private static void Write(AgentLogging logging, string text) =>
        logging.Write(LogLevel.Information, "agent", text, null, [], null);

    /// <summary>A log output that hangs or fails on demand.</summary>
    private sealed class TestOutput(string name) : ILogOutput
    {
        private readonly Lock _gate = new();
        private readonly StringBuilder _text = new();
        private readonly ManualResetEventSlim _free = new(true);

        public string Name => name;

        public TimeSpan RetryInterval => TimeSpan.FromMilliseconds(1);

        public volatile string? Error;
        public volatile int Attempts;

        public bool Hangs
        {
            get => !_free.IsSet;
            set
            {
                if (value) _free.Reset();
                else _free.Set();
            }
        }

        public string Text
        {
            get
            {
                lock (_gate) return _text.ToString();
            }
        }

        public int Write(ReadOnlySpan<LogLine> lines, out string? error)
        {
            _free.Wait();
            Attempts++;
            error = Error;
            if (error is not null) return 0;
            lock (_gate)
            {
                foreach (LogLine line in lines) _text.Append(Encoding.UTF8.GetString(line.Text));
            }

            return lines.Length;
        }

        public void Dispose() => _free.Set();
    }

    private sealed class HangingWriter(ManualResetEventSlim reader) : StringWriter
    {
        public volatile int Lines;

        public override void Write(string? value)
        {
            reader.Wait();
            Lines++;
        }
    }
}
