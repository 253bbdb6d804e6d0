using System.Diagnostics;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Children;

/// <summary>A user's command and the processes that it starts. The group receives the signals that would end this process.</summary>
internal sealed class ChildGroup : IAsyncDisposable
{
    /// <summary>The time between the signal that asks a command to stop and SIGKILL.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    private readonly SpawnedProcess _leader;
    private readonly IProcessGroup _group;
    private readonly Interrupts _interrupts;
    private volatile bool _isInterrupted;

    private ChildGroup(SpawnedProcess leader, Interrupts interrupts, TextWriter errors)
    {
        _leader = leader;
        _interrupts = interrupts;
        _group = leader.Supervise(warning => errors.WriteLine($"Warning, {warning}"));
        interrupts.ForwardTo(signal =>
        {
            _isInterrupted = true;
            _group.Forward(signal);
        });
    }

    /// <summary>The ID of the leader, the process that was started.</summary>
    public int Id => _leader.Id;

    /// <summary>Completes when the leader exits. Other members of the group may still run.</summary>
    public Task<ProcessEnd> Exited => _group.Exited;

    /// <summary>Whether this process was asked to shut down. True before the group receives the forwarded signal.</summary>
    public bool IsInterrupted => _isInterrupted || _interrupts.Token.IsCancellationRequested;

    /// <returns>Null and the error if the command cannot be started.</returns>
    public static ChildGroup? Start(ProcessLaunch launch, Interrupts interrupts, TextWriter errors, out string error) =>
        CurrentPlatform.Processes.Start(launch, out error) is { } leader ? new ChildGroup(leader, interrupts, errors) : null;

    public void Terminate() => _group.Terminate();

    public void Kill() => _group.Kill();

    /// <summary>
    /// Waits for every member of the group to exit. Returns false if any is still running after <see cref="GracePeriod"/>.
    /// </summary>
    public async Task<bool> WaitUntilEmptyAsync()
    {
        long start = Stopwatch.GetTimestamp();
        while (!_group.IsEmpty)
        {
            if (Stopwatch.GetElapsedTime(start) >= GracePeriod) return false;
            await Task.Delay(s_pollInterval);
        }

        return true;
    }

    /// <summary>Kills the group if the leader still runs. Background processes of a finished command keep running.</summary>
    public async ValueTask DisposeAsync()
    {
        _interrupts.ForwardTo(null);
        if (!Exited.IsCompleted) Kill();
        await _group.DisposeAsync();
        _leader.Dispose();
    }
}
