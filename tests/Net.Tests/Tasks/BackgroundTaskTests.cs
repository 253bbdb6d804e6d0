using System.Collections.Concurrent;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Tests.Tasks;

public sealed class BackgroundTaskTests
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(30);

    private readonly RecordingLogger _log = new();
    private readonly BackgroundTask _task;

    public BackgroundTaskTests() => _task = new BackgroundTask("reaper", TimeProvider.System, _log);

    [Fact]
    public async Task Loop_that_throws_is_logged_and_restarted_alone()
    {
        var restarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int failingRuns = 0, finishedRuns = 0;
        _task.Start([FailOnceAsync, _ => Task.FromResult(++finishedRuns)]);
        await restarted.Task.WaitAsync(s_deadline);
        await _task.StopAsync();
        Assert.Equal((2, 1), (failingRuns, finishedRuns));
        Assert.Equal("background task failed, restarting: task=reaper backoff=00:00:01 broken", Assert.Single(_log.Lines));

        Task FailOnceAsync(CancellationToken stop)
        {
            if (++failingRuns == 1) throw new InvalidOperationException("broken");
            restarted.SetResult();
            return Task.Delay(Timeout.Infinite, stop);
        }
    }

    [Fact]
    public async Task Stop_logs_an_exception_instead_of_throwing_it_and_allows_another_start()
    {
        _task.Start([FailWhenStoppedAsync]);
        await _task.StopAsync();
        Assert.Equal("background task failed while stopping: task=reaper broken", Assert.Single(_log.Lines));
        _task.Start([static _ => Task.CompletedTask]);
        Assert.True(_task.IsStarted);
        await _task.StopAsync();

        static async Task FailWhenStoppedAsync(CancellationToken stop)
        {
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new InvalidOperationException("broken");
        }
    }

    [Fact]
    public void Backoff_doubles_up_to_its_maximum_and_starts_again_after_a_reset()
    {
        var backoff = new Backoff(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(5));
        TimeSpan[] delays = [backoff.Next(), backoff.Next(), backoff.Next(), backoff.Next()];
        Assert.Equal([2, 4, 5, 5], delays.Select(static delay => delay.Seconds));
        backoff.Reset();
        Assert.Equal(2, backoff.Next().Seconds);
    }

    private sealed class RecordingLogger : ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue($"{formatter(state, exception)} {exception?.Message}");
    }
}
