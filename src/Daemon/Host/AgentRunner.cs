using System.Runtime.InteropServices;
using System.Threading.Channels;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Agent.Memory;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>Runs an agent until a signal, an API request or an error stops it, and returns the exit code.</summary>
/// <param name="error">Receives the metrics dump on SIGUSR1.</param>
internal sealed class AgentRunner(
    IAgentProcess process, AgentProcessContext context, ChannelReader<PosixSignal> signals, TextWriter error)
{
    /// <summary>How long a graceful leave may take.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(15);

    private readonly ILogger _logger = context.Logging.CreateLogger("agent");

    /// <param name="start">Has run any earlier steps of the startup.</param>
    public async Task<int> RunAsync(StartStep start, PidFile pidFile, CancellationToken cancellation)
    {
        if (await start.RunAsync(token => StartAsync(pidFile, token), cancellation) is { } startExitCode) return startExitCode;
        _logger.Running();
        if (HeapState.Limit is > 0 and var limit) _logger.MemoryLimited(limit >> 20);
        if (HeapState.IsLimitVariableMalformed) _logger.MemoryLimitIgnored();
        await StartupHints.LogAsync(context, process, _logger);
        // The multiplier also applies to client agents and to dev mode, whose own timeout is too short for any trim.
        var rules = new HeapRules(RaftTimings.ForMultiplier(context.Config.Raft.Multiplier).Heartbeat);
        using var heap = new HeapMonitor(rules, context.Time);
        if (start.IsReloadPending) await ReloadAsync();
        Task<int> ended = process.Ended;
        while (true)
        {
            using var stopWaiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            Task<bool> signal = signals.WaitToReadAsync(stopWaiting.Token).AsTask();
            await Task.WhenAny(ended, signal);
            if (ended.IsCompleted)
            {
                await stopWaiting.CancelAsync();
                return await ended;
            }

            if (signal.IsCanceled) return Cli.ExitCode.Error;
            if (!signals.TryRead(out PosixSignal caught)) continue;
            if (await HandleAsync(caught) is { } exitCode) return exitCode;
        }
    }

    private async Task StartAsync(PidFile pidFile, CancellationToken cancellation)
    {
        await process.StartAsync(cancellation);
        pidFile.TakeOver();
    }

    /// <summary>Handles a signal. Returns the exit code if the signal stops the agent, otherwise null.</summary>
    private async Task<int?> HandleAsync(PosixSignal signal)
    {
        if (signal == ProcessSignals.UserOne)
        {
            foreach (Telemetry.Metrics.MetricsSnapshot interval in context.Metrics.CompleteIntervals()) interval.WriteText(error);
            return null;
        }

        _logger.CaughtSignal(ProcessSignals.Name(signal));
        if (signal == PosixSignal.SIGHUP)
        {
            await ReloadAsync();
            return null;
        }

        if (signal == ProcessSignals.UserTwo) return await StopForRestartAsync();
        bool graceful = signal == PosixSignal.SIGINT ? !context.Config.Node.SkipLeaveOnInterrupt : context.Config.Node.LeaveOnTerminate;
        if (graceful) return await LeaveAsync();
        _logger.GracefulShutdownDisabled();
        await process.DrainAsync();
        return context.StopExitCode;
    }

    /// <summary>Leaves only if the agent will not return as the same member, because a leave removes its services and locks.</summary>
    private async Task<int> StopForRestartAsync()
    {
        if (context.Config.Node.LeaveOnTerminate && await ReturnsAsAnotherMemberAsync())
        {
            PoolLog.LeavingAfterChange(_logger);
            return await LeaveAsync();
        }

        // Only the next start can see changed flags and environment variables. It also checks where a changed join list leads.
        process.PrepareRestart();
        await process.DrainAsync();
        return Cli.ExitCode.Success;
    }

    private async Task<bool> ReturnsAsAnotherMemberAsync()
    {
        try
        {
            AgentConfig next = await ConfigFileQueue.Shared.RunAsync(context.ReadRestartConfig);
            return !DeferredLeave.GetIdentity(next).SequenceEqual(DeferredLeave.GetIdentity(context.Config));
        }
        catch (ConfigException ex)
        {
            // The files may have settings that only the next version knows.
            _logger.RestartConfigUnreadable(ex.Message);
            return false;
        }
    }

    private async Task ReloadAsync()
    {
        _logger.Reloading();
        string? rejection = await process.ReloadAsync();
        if (rejection is not null) _logger.ReloadFailed(rejection);
        await context.Runtime.ReportReloadAsync(rejection);
    }

    private async Task<int> LeaveAsync()
    {
        _logger.GracefulShutdown();
        using var stopWaiting = new CancellationTokenSource();
        Task leave = process.LeaveAsync();
        Task<PosixSignal> second = NextEndingSignalAsync(stopWaiting.Token);
        Task timeout = Task.Delay(LeaveTimeout, context.Time, stopWaiting.Token);
        Task first = await Task.WhenAny(leave, second, timeout);
        await stopWaiting.CancelAsync();
        if (first == second)
        {
            _logger.CaughtSecondSignal(ProcessSignals.Name(await second));
            return context.StopExitCode;
        }

        if (first == timeout)
        {
            _logger.LeaveTimedOut();
            return context.StopExitCode;
        }

        if (leave.Exception?.GetBaseException() is { } ex)
        {
            _logger.LeaveFailed(ex.Message);
            return context.StopExitCode;
        }

        _logger.GracefulExitCompleted();
        return Cli.ExitCode.Success;
    }

    private async Task<PosixSignal> NextEndingSignalAsync(CancellationToken stop)
    {
        PosixSignal signal;
        do
        {
            signal = await signals.ReadAsync(stop);
        }
        while (signal == ProcessSignals.UserOne);
        return signal;
    }
}
