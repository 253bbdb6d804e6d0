using System.Runtime.InteropServices;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;

namespace Consul.Fast.Daemon.Tests.Host;

public sealed class AgentRunnerTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly Channel<PosixSignal> _signals = Channel.CreateUnbounded<PosixSignal>();
    private readonly FakeProcess _process = new();
    private readonly MemoryStream _output = new();
    private int _stopExitCode = 1;

    public void Dispose() => _output.Dispose();

    [Theory]
    [InlineData(PosixSignal.SIGTERM)]
    [InlineData(PosixSignal.SIGINT)]
    public async Task Server_exits_without_leaving_by_default(PosixSignal signal)
    {
        (int exitCode, string log) = await RunAsync(new NodeConfig { LeaveOnTerminate = false, SkipLeaveOnInterrupt = true }, signal);
        Assert.Equal(1, exitCode);
        Assert.Contains("Graceful shutdown disabled. Exiting", log, StringComparison.Ordinal);
        Assert.True(_process.Drained);
        Assert.False(_process.Left);
    }

    [Theory]
    [InlineData(PosixSignal.SIGTERM)]
    [InlineData(PosixSignal.SIGINT)]
    public async Task Client_leaves_by_default(PosixSignal signal)
    {
        (int exitCode, string log) = await RunAsync(new NodeConfig(), signal);
        Assert.Equal(0, exitCode);
        Assert.True(_process.Left);
        Assert.Contains("Gracefully shutting down agent...", log, StringComparison.Ordinal);
        Assert.Contains("Graceful exit completed", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Second_signal_aborts_a_hanging_leave()
    {
        _process.Leaving = new TaskCompletionSource().Task;
        (int exitCode, string log) = await RunAsync(new NodeConfig(), PosixSignal.SIGTERM, PosixSignal.SIGTERM);
        Assert.Equal(1, exitCode);
        Assert.Contains("Caught second signal, Exiting", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_leave_exits_with_an_error()
    {
        _process.Leaving = Task.FromException(new IOException("no"));
        (int exitCode, string log) = await RunAsync(new NodeConfig(), PosixSignal.SIGTERM);
        Assert.Equal(1, exitCode);
        Assert.Contains("Error on leave: error=no", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sighup_reloads_and_a_rejection_is_logged()
    {
        (_, string log) = await RunAsync(new NodeConfig(), PosixSignal.SIGHUP, PosixSignal.SIGHUP, PosixSignal.SIGTERM);
        Assert.Equal(2, _process.Reloads);
        Assert.Contains("Reload config failed: error=bad", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Agent_that_stops_itself_sets_the_exit_code()
    {
        _process.End.SetResult(7);
        Assert.Equal(7, (await RunAsync(new NodeConfig())).ExitCode);
    }

    [Fact]
    public async Task Failed_start_is_logged()
    {
        _process.Starting = static _ => throw new IOException("occupied port");
        (int exitCode, string log) = await RunAsync(new NodeConfig());
        Assert.Equal(1, exitCode);
        Assert.Contains("Error starting agent: error=\"occupied port\"", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Corrupt_data_fails_startup_without_a_stack_trace()
    {
        _process.Starting = static _ => throw new InvalidDataException("state.lz4 is damaged at byte 9");
        (int exitCode, string log) = await RunAsync(new NodeConfig());
        Assert.Equal(1, exitCode);
        Assert.Contains("Error starting agent: error=\"state.lz4 is damaged at byte 9\"\n", log, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unexpected_startup_exception_is_logged_with_a_stack_trace()
    {
        _process.Starting = static _ => throw new InvalidOperationException("a bug");
        (int exitCode, string log) = await RunAsync(new NodeConfig());
        Assert.Equal(1, exitCode);
        Assert.Contains("Error starting agent: error=", log, StringComparison.Ordinal);
        Assert.Contains("a bug", log, StringComparison.Ordinal);
        Assert.Contains("   at ", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Signals_other_than_sighup_cancel_startup()
    {
        _process.Starting = static cancellation => Task.Delay(Timeout.Infinite, cancellation);
        (int exitCode, string log) = await RunAsync(new NodeConfig(), PosixSignal.SIGHUP, PosixSignal.SIGTERM);
        Assert.Equal(1, exitCode);
        Assert.Contains("will reload the configuration once the agent has started", log, StringComparison.Ordinal);
        Assert.Equal(0, _process.Reloads);
        Assert.DoesNotContain("Consul agent running!", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sighups_during_startup_cause_one_reload_afterwards()
    {
        _process.Starting = async _ =>
        {
            _signals.Writer.TryWrite(PosixSignal.SIGHUP);
            _signals.Writer.TryWrite(PosixSignal.SIGHUP);
            await Until.True(() => _signals.Reader.Count == 0, "the signals are taken");
            Assert.Equal(0, _process.Reloads);
            _process.End.SetResult(0);
        };

        Assert.Equal(0, (await RunAsync(new NodeConfig())).ExitCode);
        Assert.Equal(1, _process.Reloads);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Service_that_is_stopped_during_startup_exits_with_success(bool observesCancellation)
    {
        _stopExitCode = 0;
        _process.Starting = async cancellation => await Task.Delay(Timeout.Infinite, cancellation)
            .ConfigureAwait(observesCancellation ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing);
        (int exitCode, string log) = await RunAsync(new NodeConfig(), PosixSignal.SIGTERM);
        Assert.Equal(0, exitCode);
        Assert.DoesNotContain("Consul agent running!", log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Service_that_is_stopped_exits_with_success_although_its_leave_fails()
    {
        _stopExitCode = 0;
        _process.Leaving = Task.FromException(new IOException("no"));
        Assert.Equal(0, (await RunAsync(new NodeConfig(), PosixSignal.SIGTERM)).ExitCode);
    }

    [Fact]
    public async Task Service_that_fails_to_start_exits_with_an_error()
    {
        _stopExitCode = 0;
        _process.Starting = static _ => throw new IOException("occupied port");
        Assert.Equal(1, (await RunAsync(new NodeConfig())).ExitCode);
    }

    /// <summary>
    /// Runs the agent and sends the signals in order: during startup if the test overrides startup, and otherwise once the agent is
    /// running.
    /// </summary>
    private async Task<(int ExitCode, string Log)> RunAsync(NodeConfig node, params PosixSignal[] signals)
    {
        int exitCode;
        await using (var logging = new AgentLogging(Microsoft.Extensions.Logging.LogLevel.Debug, false, [new StreamLogOutput(_output)]))
        {
            logging.Start();
            var config = new AgentConfig { Node = node };
            var context = new AgentProcessContext(config, logging, new MetricsRegistry(config.Telemetry, "h"), () => config, TimeProvider.System);
            var runner = new AgentRunner(_process, context with { StopExitCode = _stopExitCode }, _signals.Reader, TextWriter.Null);
            if (_process.Starting is null) _process.Started = () => Send(signals);
            else Send(signals);
            Microsoft.Extensions.Logging.ILogger logger = logging.CreateLogger("agent");
            using var pidFile = new PidFile("", logger);
            var start = new StartStep(_signals.Reader, logger, _stopExitCode);
            exitCode = await runner.RunAsync(start, pidFile, CancellationToken.None).WaitAsync(Deadline);
        }

        return (exitCode, Encoding.UTF8.GetString(_output.ToArray()));
    }

    /// <summary>Sends the signals from another task, so that signals meant for a running agent arrive after startup has finished.</summary>
    private void Send(PosixSignal[] signals) => _ = Task.Run(async () =>
    {
        if (_process.Starting is null) await _process.RunningAsync();
        foreach (PosixSignal signal in signals) _signals.Writer.TryWrite(signal);
    });

    private sealed class FakeProcess : IAgentProcess
    {
        private readonly TaskCompletionSource _awaited = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<int> End { get; } = new();

        public Func<CancellationToken, Task>? Starting { get; set; }

        public Task Registered => Task.CompletedTask;

        public Action? Started { get; set; }

        public Task Leaving { get; set; } = Task.CompletedTask;

        public bool Left { get; private set; }

        public bool Drained { get; private set; }

        public int Reloads { get; private set; }

        /// <summary>The runner first reads this property when startup has finished.</summary>
        public Task<int> Ended
        {
            get
            {
                _awaited.TrySetResult();
                return End.Task;
            }
        }

        public Task RunningAsync() => _awaited.Task;

        public async Task StartAsync(CancellationToken cancellation)
        {
            if (Starting is not null) await Starting(cancellation);
            Started?.Invoke();
        }

        public Task<string?> ReloadAsync() => Task.FromResult(++Reloads == 1 ? null : "bad");

        public void PrepareRestart() => throw new NotSupportedException();

        public Task DrainAsync()
        {
            Drained = true;
            return Task.CompletedTask;
        }

        public Task LeaveAsync()
        {
            Left = true;
            return Leaving;
        }

        public ValueTask DisposeAsync() => default;
    }
}
