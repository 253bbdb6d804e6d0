using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Tasks;

/// <summary>
/// Supervises the loops of one component. A loop that throws is logged and restarted with backoff, and the other loops continue. A loop
/// that returns is finished. The owner calls <see cref="Start"/> and <see cref="StopAsync"/> sequentially, and may start it again.
/// </summary>
/// <param name="name">Names the component in the log.</param>
public sealed partial class BackgroundTask(string name, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromMinutes(1);

    private (CancellationTokenSource Stop, Task Loops)? _running;

    /// <summary>Whether the task was started and has not been stopped, even if its loops have returned.</summary>
    public bool IsStarted => _running is not null;

    /// <summary>Runs each loop on the calling thread up to its first wait.</summary>
    /// <param name="cancellation">Ends the loops, as <see cref="StopAsync"/> does.</param>
    public void Start(IReadOnlyList<Func<CancellationToken, Task>> loops, CancellationToken cancellation = default)
    {
        if (IsStarted) throw new InvalidOperationException($"{name} is already running");
        var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _running = (stop, Task.WhenAll(loops.Select(loop => SuperviseAsync(name, loop, time, logger, stop.Token))));
    }

    /// <summary>Like <see cref="Start"/>, but no part of the loop runs on the calling thread.</summary>
    public void StartOnThreadPool(Func<CancellationToken, Task> loop, CancellationToken cancellation = default) =>
        Start([stop => Task.Run(() => loop(stop), CancellationToken.None)], cancellation);

    /// <summary>Cancels the loops and waits for them. Never throws, and does nothing if the task is not started.</summary>
    public async ValueTask StopAsync()
    {
        if (_running is not var (stop, loops)) return;
        _running = null;
        try
        {
            await stop.CancelAsync().ConfigureAwait(false);
        }
        catch (Exception ex)
        {
            LogFailedWhileStopping(logger, ex, name);
        }

        await loops.ConfigureAwait(false);
        stop.Dispose();
    }

    /// <summary>Logs an unexpected exception in background work that recovers without a restart.</summary>
    [LoggerMessage(6402, LogLevel.Error, "background task failed, continuing: task={Task}")]
    public static partial void LogFailure(ILogger logger, Exception exception, string task);

    /// <summary>Supervises one loop whose owner already has a token that ends it. Never throws.</summary>
    public static async Task SuperviseAsync(
        string name, Func<CancellationToken, Task> loop, TimeProvider time, ILogger logger, CancellationToken stop)
    {
        var backoff = new Backoff(s_firstBackoff, s_maxBackoff);
        do
        {
            long started = time.GetTimestamp();
            try
            {
                await loop(stop).ConfigureAwait(false);
                return;
            }
            catch (Exception ex) when (stop.IsCancellationRequested)
            {
                if (ex is not OperationCanceledException) LogFailedWhileStopping(logger, ex, name);
            }
            catch (Exception ex)
            {
                if (time.GetElapsedTime(started) > s_maxBackoff) backoff.Reset();
                TimeSpan delay = backoff.Next();
                LogRestarting(logger, ex, name, delay);
                await Task.Delay(delay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        while (!stop.IsCancellationRequested);
    }

    [LoggerMessage(6400, LogLevel.Error, "background task failed, restarting: task={Task} backoff={Backoff}")]
    private static partial void LogRestarting(ILogger logger, Exception exception, string task, TimeSpan backoff);

    [LoggerMessage(6401, LogLevel.Error, "background task failed while stopping: task={Task}")]
    private static partial void LogFailedWhileStopping(ILogger logger, Exception exception, string task);
}
