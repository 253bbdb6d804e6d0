using System.Runtime.InteropServices;
using System.Threading.Channels;
using Consul.Fast.Daemon.Cli;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>Runs one step of the agent's startup, and cancels it if a termination signal arrives.</summary>
internal sealed class StartStep(ChannelReader<PosixSignal> signals, ILogger logger)
{
    /// <summary>Runs the step. Returns false and logs the reason if it failed or was canceled.</summary>
    public async Task<bool> RunAsync(Func<CancellationToken, Task> step, CancellationToken cancellation)
    {
        using var cancelStart = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var stopWatching = new CancellationTokenSource();
        Task watching = WatchDuringStartAsync(cancelStart, stopWatching.Token);
        try
        {
            await step(cancelStart.Token);
            return true;
        }
        catch (Exception e)
        {
            bool isStopped = e is OperationCanceledException && cancelStart.IsCancellationRequested;
            logger.StartFailed(isStopped ? new OperationCanceledException("stopped before it had started") : e);
            return false;
        }
        finally
        {
            await stopWatching.CancelAsync();
            await watching;
        }
    }

    private async Task WatchDuringStartAsync(CancellationTokenSource cancelStart, CancellationToken stop)
    {
        try
        {
            await foreach (PosixSignal signal in signals.ReadAllAsync(stop))
            {
                if (signal == PosixSignal.SIGHUP)
                {
                    logger.RefusedSignal(ProcessSignals.Name(signal), "cannot reload before agent started");
                    continue;
                }

                if (signal == ProcessSignals.UserOne) continue;
                logger.CaughtSignal(ProcessSignals.Name(signal));
                await cancelStart.CancelAsync();
            }
        }
        catch (OperationCanceledException)
        {
            // The step has finished; later signals are handled elsewhere.
        }
    }
}
