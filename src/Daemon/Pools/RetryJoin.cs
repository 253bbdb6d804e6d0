using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <param name="Name"><c>LAN</c> or <c>WAN</c>.</param>
/// <param name="Addresses">The user-supplied addresses and cloud auto-join entries, with templates already evaluated.</param>
/// <param name="MaxAttempts">The maximum number of retries after the first attempt; 0 for unlimited.</param>
internal sealed record RetryJoinOptions(string Name, IReadOnlyList<string> Addresses, TimeSpan Interval, int MaxAttempts);

/// <summary>Attempts a join through one or more user-supplied addresses.</summary>
internal delegate Task<JoinOutcome> JoinAttempt(IReadOnlyList<string> addresses, CancellationToken cancellation);

/// <summary>Retries joining a pool until the join succeeds or the attempts are exhausted.</summary>
internal sealed class RetryJoin(RetryJoinOptions options, IServerDiscovery discovery, JoinAttempt join, TimeProvider time, ILogger logger)
{
    /// <returns>Null if the pool was joined or there is nothing to join; otherwise the error, which is fatal to the agent.</returns>
    /// <exception cref="OperationCanceledException">The agent is shutting down.</exception>
    public async Task<string?> RunAsync(CancellationToken cancellation)
    {
        if (options.Addresses.Count == 0) return null;
        logger.JoiningCluster(options.Name);
        for (int attempt = 1; ; attempt++)
        {
            IReadOnlyList<string> addresses = await discovery.ExpandAsync(options.Name, options.Addresses, logger, cancellation)
                .ConfigureAwait(false);
            JoinOutcome outcome = addresses.Count > 0
                ? await join(addresses, cancellation).ConfigureAwait(false)
                : JoinOutcome.Failed("No servers to join");
            if (outcome.Error is null)
            {
                logger.JoinCompleted(options.Name, outcome.Joined);
                return null;
            }

            if (options.MaxAttempts > 0 && attempt > options.MaxAttempts) return $"agent: max join {options.Name} retry exhausted, exiting";
            logger.JoinWillBeRetried(options.Name, options.Interval, outcome.Error);
            TimeSpan wait = options.Interval > TimeSpan.Zero ? options.Interval : TimeSpan.Zero;
            await Task.Delay(wait, time, cancellation).ConfigureAwait(false);
        }
    }
}
