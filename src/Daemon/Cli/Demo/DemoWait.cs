namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>Waits for the steps of a start.</summary>
/// <param name="agents">The agents whose exit ends a wait.</param>
internal sealed class DemoWait(IReadOnlyList<DemoAgent> agents, CancellationToken cancellation)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Long enough for JIT-compiled agents on a busy machine.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    /// <summary>Repeats an attempt until it returns null instead of a problem.</summary>
    /// <exception cref="CommandException">An agent has exited, or the problem has lasted too long.</exception>
    public async Task RetryAsync(Func<CancellationToken, Task<string?>> attempt)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(s_timeout);
        string? problem = "an agent does not respond";
        try
        {
            while ((problem = await attempt(timeout.Token)) is not null)
            {
                await Task.Delay(s_pollInterval, timeout.Token);
                foreach (DemoAgent agent in agents) agent.ThrowIfExited();
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new CommandException($"the start timed out after {s_timeout.TotalSeconds} s: {problem}");
        }
    }
}
