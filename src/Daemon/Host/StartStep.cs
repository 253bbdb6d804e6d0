using System.Runtime.InteropServices;
using System.Threading.Channels;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>Runs the steps of the agent's startup, one at a time, and cancels a step if a termination signal arrives.</summary>
/// <param name="stopExitCode">The exit code after a termination signal.</param>
internal sealed class StartStep(ChannelReader<PosixSignal> signals, ILogger logger, int stopExitCode)
{
    private bool _isSignaled;

    /// <summary>Whether a SIGHUP arrived during a step. The agent has read its files by then, so it must reload once it runs.</summary>
    public bool IsReloadPending { get; private set; }

    /// <summary>Runs the step. Returns null if startup continues, or the exit code if the step failed or a signal arrived.</summary>
    public async Task<int?> RunAsync(Func<CancellationToken, Task> step, CancellationToken cancellation)
    {
        using var cancelStart = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var stopWatching = new CancellationTokenSource();
        Task watching = WatchDuringStartAsync(cancelStart, stopWatching.Token);
        int? exitCode = null;
        try
        {
            await step(cancelStart.Token);
        }
        catch (Exception e)
        {
            bool isStopped = e is OperationCanceledException && cancelStart.IsCancellationRequested;
            logger.StartFailed(isStopped ? new OperationCanceledException("stopped before it had started") : e);
            exitCode = ExitCode.Error;
        }

        await stopWatching.CancelAsync();
        await watching;
        // The signal also stops the agent if the step finished without observing the cancellation.
        return _isSignaled ? stopExitCode : exitCode;
    }

    private async Task WatchDuringStartAsync(CancellationTokenSource cancelStart, CancellationToken stop)
    {
        try
        {
            await foreach (PosixSignal signal in signals.ReadAllAsync(stop))
            {
                if (signal == PosixSignal.SIGHUP)
                {
                    logger.ReloadDeferred();
                    IsReloadPending = true;
                    continue;
                }

                if (signal == ProcessSignals.UserOne) continue;
                logger.CaughtSignal(ProcessSignals.Name(signal));
                _isSignaled = true;
                await cancelStart.CancelAsync();
            }
        }
        catch (OperationCanceledException)
        {
            // The step has finished; later signals are handled elsewhere.
        }
    }
}
