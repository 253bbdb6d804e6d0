using System.Globalization;
using Consul.Fast.Daemon.Cli.Children;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <summary>The outcome of a command run under a lock.</summary>
internal enum CommandOutcome
{
    Succeeded,
    Failed,

    /// <summary>The program does not exist, or cannot be executed.</summary>
    NotStarted,

    /// <summary>This process was asked to shut down, and stopped the command.</summary>
    Interrupted,

    /// <summary>The command was stopped or not started, because the lock was lost.</summary>
    LockLost,
}

/// <summary>The command that runs while a lock is held.</summary>
internal sealed class LockedCommand(string[] words, bool shell, bool passInput, CommandContext context, Progress progress)
{
    /// <summary>The exit codes of a POSIX shell that cannot start a program.</summary>
    private const int ShellCannotExecute = 126, ShellNotFound = 127;

    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(1);

    /// <summary>Runs the command until it exits. Stops it when the lock is lost or this process is interrupted.</summary>
    public async Task<CommandOutcome> RunAsync(DistributedLock distributedLock, Interrupts interrupts)
    {
        if (distributedLock.FindLoss() is { } reason) return ReportLoss(reason);
        progress.Report("Starting handler");
        if (passInput) progress.Report("Stdin passed to handler process");
        var launch = new ProcessLaunch(shell ? PlatformShell.Command(string.Join(' ', words), context.Environment("SHELL")) : words)
        {
            InheritsInput = passInput,
            Variables = new Dictionary<string, string>
            {
                ["CONSUL_LOCK_HELD"] = "true",
                ["CONSUL_LOCK_FENCING_TOKEN"] = distributedLock.FencingToken.ToString(CultureInfo.InvariantCulture),
            },
        };
        using IWatchdog? watchdog = CurrentPlatform.Processes.TryCreateWatchdog(out string? error);
        if (error is not null) context.Error.WriteLine($"Warning, the child will keep running if this process is stopped: {error}");
        watchdog?.Reset(distributedLock.TimeLeft + LockTimings.WatchdogDelay);
        await using ChildGroup? child = ChildGroup.Start(launch, interrupts, context.Error, out error);
        if (child is null)
        {
            context.Error.WriteLine($"Error starting handler: {error}");
            return CommandOutcome.NotStarted;
        }

        string? loss = await SuperviseAsync(child, distributedLock, watchdog, interrupts.Token);
        watchdog?.Reset(TimeSpan.Zero);
        ProcessEnd end = await child.Exited;
        if (end.Code != 0) context.Error.WriteLine($"Error running handler: {end}");
        if (loss is not null) return ReportLoss(loss);
        if (child.IsInterrupted) return CommandOutcome.Interrupted;
        progress.Report("Child terminated, releasing lock");
        if (shell && end.Code is ShellCannotExecute or ShellNotFound) return CommandOutcome.NotStarted;
        return end.Code == 0 ? CommandOutcome.Succeeded : CommandOutcome.Failed;
    }

    /// <summary>Returns when the command has exited or has been killed.</summary>
    /// <returns>The reason the lock was lost, or null if it was not.</returns>
    private async Task<string?> SuperviseAsync(
        ChildGroup child, DistributedLock distributedLock, IWatchdog? watchdog, CancellationToken interrupt)
    {
        string? loss;
        while ((loss = distributedLock.FindLoss()) is null && !child.IsInterrupted && !child.Exited.IsCompleted)
        {
            TimeSpan left = distributedLock.TimeLeft;
            watchdog?.Reset(left + LockTimings.WatchdogDelay);
            await Task.WhenAny(
                child.Exited, distributedLock.Monitor, Task.Delay(left < s_checkInterval ? left : s_checkInterval, interrupt));
        }

        if (loss is not null) await StopAsync(child, "Lock lost, killing child");
        else if (child.IsInterrupted) await StopAsync(child, "Shutdown triggered, killing child");
        // A signal that kills the command's shell leaves the shell's children running.
        else if ((await child.Exited).Code < 0) await StopAsync(child, "Child was killed, terminating its process group");
        return loss;
    }

    private async Task StopAsync(ChildGroup child, string message)
    {
        // Each signal is sent before its message, because writing to a full pipe blocks.
        child.Terminate();
        progress.Report(message);
        progress.Report($"Terminating child pid {child.Id}");
        if (await child.WaitUntilEmptyAsync())
        {
            progress.Report("Child terminated");
            return;
        }

        child.Kill();
        progress.Report("Child did not exit after grace period of 5s");
        progress.Report($"Killing child pid {child.Id}");
    }

    private CommandOutcome ReportLoss(string reason)
    {
        context.Error.WriteLine($"Lock lost: {reason}");
        return CommandOutcome.LockLost;
    }
}
