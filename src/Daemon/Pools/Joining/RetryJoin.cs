using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <param name="Name"><c>LAN</c> or <c>WAN</c>.</param>
/// <param name="Addresses">The user-supplied addresses and cloud auto-join entries, with templates already evaluated.</param>
/// <param name="MaxAttempts">The maximum number of retries before the first successful join; 0 for unlimited.</param>
internal sealed record RetryJoinOptions(string Name, IReadOnlyList<string> Addresses, TimeSpan Interval, int MaxAttempts);

/// <summary>Attempts a join through one or more user-supplied addresses.</summary>
internal delegate Task<JoinOutcome> JoinAttempt(IReadOnlyList<string> addresses, CancellationToken cancellation);

/// <summary>Joins a pool through the addresses of <c>retry_join</c>: at startup, and again whenever the agent lacks its cluster.</summary>
internal sealed class RetryJoin(RetryJoinOptions options, IServerDiscovery discovery, TimeProvider time, ILogger logger)
{
    /// <summary>All agents lose their servers together and share one cloud API quota, so they back off to this many intervals.</summary>
    private const int CloudBackoffMax = 4;

    private const double Jitter = 0.25;

    private static readonly TimeSpan s_minCheckInterval = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _firstAttempt = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Runs after the addresses of each attempt, and returns the number of further members that it has joined.</summary>
    public Func<CancellationToken, Task<int>> Fallback { get; init; } = static _ => Task.FromResult(0);

    /// <summary>Returns whether a failed attempt counts toward the limit.</summary>
    public Func<bool> CountsAttempts { get; init; } = static () => true;

    /// <summary>Completes when <see cref="RunAsync"/> has tried every address once, with any result.</summary>
    public Task FirstAttempt => options.Addresses.Count == 0 ? Task.CompletedTask : _firstAttempt.Task;

    /// <summary>Returns the delay before the next check of a running agent. Agents that start together do not retry together.</summary>
    public static TimeSpan GetCheckDelay(TimeSpan interval) =>
        (interval > s_minCheckInterval ? interval : s_minCheckInterval) * (1 + (Jitter * Random.Shared.NextDouble()));

    /// <summary>Retries until any address responds or the attempts are exhausted.</summary>
    /// <returns>Null if the pool was joined or there is nothing to join; otherwise the error, which is fatal to the agent.</returns>
    /// <exception cref="OperationCanceledException">The agent is shutting down.</exception>
    public async Task<string?> RunAsync(JoinAttempt join, CancellationToken cancellation)
    {
        if (options.Addresses.Count == 0) return null;
        logger.JoiningCluster(options.Name);
        int failures = 0;
        while (true)
        {
            JoinOutcome outcome = await AttemptAsync(join, cancellation).ConfigureAwait(false);
            _firstAttempt.TrySetResult();
            if (outcome.Error is null)
            {
                logger.JoinCompleted(options.Name, outcome.Joined);
                return null;
            }

            if (options.MaxAttempts > 0 && CountsAttempts() && ++failures > options.MaxAttempts)
                return $"agent: max join {options.Name} retry exhausted, exiting";
            logger.JoinWillBeRetried(options.Name, options.Interval, outcome.Error);
            TimeSpan wait = options.Interval > TimeSpan.Zero ? options.Interval : TimeSpan.Zero;
            await Task.Delay(wait, time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Checks the pool at every interval, and joins again while there is a reason to. Never gives up, because an agent that has run must
    /// not exit during an outage of its servers. Returns only if there is nothing to join.
    /// </summary>
    /// <param name="check">Returns why the pool must be joined again, or null; see <see cref="JoinGoal"/>.</param>
    /// <exception cref="OperationCanceledException">The agent is leaving or shutting down.</exception>
    public async Task MaintainAsync(JoinAttempt join, Func<string?> check, CancellationToken cancellation)
    {
        if (options.Addresses.Count == 0) return;
        TimeSpan interval = options.Interval > s_minCheckInterval ? options.Interval : s_minCheckInterval;
        var backoff = new Backoff(interval, options.Addresses.Any(Secrets.HasJoinSettings) ? CloudBackoffMax * interval : interval);
        TimeSpan delay = backoff.Next();
        string? previous = null;
        while (true)
        {
            await Task.Delay(GetCheckDelay(delay), time, cancellation).ConfigureAwait(false);
            string? reason = check();
            if (reason is not null && reason != previous) logger.JoiningAgain(options.Name, reason);
            if (reason is null && previous is not null) logger.JoinedAgain(options.Name);
            previous = reason;
            if (reason is null) backoff.Reset();
            delay = backoff.Next();
            if (reason is not null && await AttemptAsync(join, cancellation).ConfigureAwait(false) is { Error: { } error })
                logger.JoinWillBeRetried(options.Name, delay, error);
        }
    }

    private async Task<JoinOutcome> AttemptAsync(JoinAttempt join, CancellationToken cancellation)
    {
        IReadOnlyList<string> addresses = await discovery.ExpandAsync(options.Name, options.Addresses, logger, cancellation)
            .ConfigureAwait(false);
        JoinOutcome outcome = addresses.Count > 0
            ? await join(addresses, cancellation).ConfigureAwait(false) : JoinOutcome.Failed("No servers to join");
        return await Fallback(cancellation).ConfigureAwait(false) is > 0 and int more ? new(outcome.Joined + more, null) : outcome;
    }
}
