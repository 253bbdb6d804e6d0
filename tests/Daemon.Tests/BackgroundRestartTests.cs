using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Tests.Pools;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Tests;

/// <summary>Tests that background loops continue their work after an unexpected exception.</summary>
public sealed class BackgroundRestartTests
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Bootstrapper_retries_without_another_pool_event()
    {
        var log = new LogLines();
        var retried = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int attempts = 0;
        await using var bootstrapper = new Bootstrapper(
            new BootstrapSettings(3, "dc1"), new FakePool(),
            () => ++attempts == 1 ? throw new InvalidOperationException("injected") : retried.TrySetResult(),
            static (_, _) => default, static _ => default, TimeProvider.System, log);
        bootstrapper.Start();

        await retried.Task.WaitAsync(s_deadline);
        Assert.Contains("Error: background task failed, restarting: task=cluster bootstrap backoff=00:00:01", log.Lines);
    }

    [Fact]
    public void Log_pump_reports_an_output_that_throws_and_delivers_later_lines()
    {
        using var output = new ThrowingOutput();
        List<string> errors = [];
        var pump = new LogPump(output, (_, error) => errors.Add(error));
        pump.Write(new LogLine(default, LogLevel.Information, [2]));
        pump.Start(heading: new LogLine(default, LogLevel.Information, [1]));
        pump.End();

        Assert.True(pump.Join(s_deadline));
        Assert.Contains("injected", Assert.Single(errors), StringComparison.Ordinal);
        Assert.Equal([2], output.Written);
        Assert.Equal(1, pump.Dropped);
    }

    /// <summary>Throws on the first write.</summary>
    private sealed class ThrowingOutput : ILogOutput
    {
        private int _writes;

        public List<byte> Written { get; } = [];

        public string Name => "test";

        public TimeSpan RetryInterval => TimeSpan.Zero;

        public int Write(ReadOnlySpan<LogLine> lines, out string? error)
        {
            if (++_writes == 1) throw new InvalidOperationException("injected");
            foreach (LogLine line in lines) Written.AddRange(line.Text);
            error = null;
            return lines.Length;
        }

        public void Dispose()
        {
        }
    }
}
