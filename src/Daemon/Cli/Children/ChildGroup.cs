using System.Diagnostics;
using System.Runtime.InteropServices;
using Consul.Fast.Daemon.Checks;

namespace Consul.Fast.Daemon.Cli.Children;

/// <summary>
/// A user's command, run in its own process group so that signals reach every process it starts. The group receives the signals
/// that would end this process, can use the terminal, and is killed if this process dies.
/// </summary>
internal sealed partial class ChildGroup : IAsyncDisposable
{
    /// <summary>The time between the signal that asks a command to stop and SIGKILL.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(5);

    private const int ErrorNoProcess = 3;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    private readonly Interrupts _interrupts;
    private readonly TextWriter _errors;
    private readonly KillSwitch? _killSwitch;
    private readonly TerminalSharing? _terminal;
    private readonly PosixSignalRegistration[] _forwarded;
    private volatile bool _isInterrupted;
    private volatile bool _sentTerminate;

    private ChildGroup(OwnProcess leader, bool readsStdin, Interrupts interrupts, TextWriter errors)
    {
        Id = leader.Id;
        _interrupts = interrupts;
        _errors = errors;
        _killSwitch = KillSwitch.TryArm(Id, out string error);
        if (_killSwitch is null) errors.WriteLine($"Warning, the child will keep running if this process is killed: {error}");
        _terminal = TerminalSharing.TryStart(leader, readsStdin);
        Exited = leader.WaitAsync();
        _forwarded = [Forward(PosixSignal.SIGHUP, SignalNumber.Hangup), Forward(PosixSignal.SIGQUIT, SignalNumber.Quit)];
        interrupts.ForwardTo(signal =>
        {
            _isInterrupted = true;
            Send(ProcessSignals.Number(signal));
        });
    }

    /// <summary>The ID of the group and of its leader, the process that was started.</summary>
    public int Id { get; }

    /// <summary>Completes when the leader exits. Other members of the group may still run.</summary>
    public Task<ProcessEnd> Exited { get; }

    /// <summary>Whether this process was asked to shut down. True before the group receives the forwarded signal.</summary>
    public bool IsInterrupted => _isInterrupted || _interrupts.Token.IsCancellationRequested;

    /// <returns>Null and the error if the command cannot be started.</returns>
    public static ChildGroup? Start(ProcessLaunch launch, Interrupts interrupts, TextWriter errors, out string error) =>
        OwnProcess.Start(launch with { OwnGroup = true }, out error) is { } leader
            ? new ChildGroup(leader, readsStdin: launch.Input == 0, interrupts, errors) : null;

    /// <summary>Sends SIGTERM, unless the group already received it: a second one would run the command's cleanup twice.</summary>
    public void Terminate()
    {
        if (!_sentTerminate) Send(SignalNumber.Terminate);
        // A stopped process handles the signal only when it runs.
        Send(SignalNumber.Continue);
    }

    public void Kill() => Send(SignalNumber.Kill);

    /// <summary>
    /// Waits for every member of the group to exit. Returns false if any is still running after <see cref="GracePeriod"/>.
    /// </summary>
    public async Task<bool> WaitUntilEmptyAsync()
    {
        long start = Stopwatch.GetTimestamp();
        while (!Exited.IsCompleted || SignalGroup(0) != ErrorNoProcess)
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
        foreach (PosixSignalRegistration registration in _forwarded) registration.Dispose();
        if (!Exited.IsCompleted) Kill();
        _killSwitch?.Dispose();
        if (_terminal is not null) await _terminal.DisposeAsync();
    }

    private PosixSignalRegistration Forward(PosixSignal signal, int number) => PosixSignalRegistration.Create(signal, context =>
    {
        context.Cancel = true;
        Send(number);
    });

    private void Send(int signal)
    {
        if (signal == SignalNumber.Terminate) _sentTerminate = true;
        if (SignalGroup(signal) is not (0 or ErrorNoProcess) and int error)
            _errors.WriteLine($"Warning, could not forward signal: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    /// <summary>The kernel does not reuse a group's ID while the group has members, so this works after the leader has exited.</summary>
    /// <returns>The error number, or 0.</returns>
    private int SignalGroup(int signal) => SendSignal(-Id, signal) == 0 ? 0 : Marshal.GetLastPInvokeError();

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int SendSignal(int pid, int signal);
}
