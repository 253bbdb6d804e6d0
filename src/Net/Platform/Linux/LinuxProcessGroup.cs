using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>A process group that receives SIGHUP and SIGQUIT for this process, can use the terminal, and dies with this process.</summary>
internal sealed class LinuxProcessGroup : IProcessGroup
{
    private const int ErrorNoProcess = 3;

    private readonly int _id;
    private readonly Action<string> _warn;
    private readonly KillSwitch? _killSwitch;
    private readonly TerminalSharing? _terminal;
    private readonly PosixSignalRegistration[] _forwarded;
    private volatile bool _sentTerminate;

    public LinuxProcessGroup(LinuxProcess leader, bool readsStdin, Action<string> warn)
    {
        _id = leader.Id;
        _warn = warn;
        _killSwitch = KillSwitch.TryArm(_id, out string error);
        if (_killSwitch is null) warn($"the child will keep running if this process is killed: {error}");
        _terminal = TerminalSharing.TryStart(leader, readsStdin);
        Exited = leader.WaitAsync();
        _forwarded = [Intercept(PosixSignal.SIGHUP), Intercept(PosixSignal.SIGQUIT)];
    }

    public Task<ProcessEnd> Exited { get; }

    public bool IsEmpty => Exited.IsCompleted && SignalGroup(0) == ErrorNoProcess;

    public void Forward(PosixSignal signal) => Send(SignalNumber.Get(signal));

    /// <summary>Sends SIGTERM, unless the group already received it: a second one would run the command's cleanup twice.</summary>
    public void Terminate()
    {
        if (!_sentTerminate) Send(SignalNumber.Terminate);
        // A stopped process handles the signal only when it runs.
        Send(SignalNumber.Continue);
    }

    public void Kill() => Send(SignalNumber.Kill);

    public async ValueTask DisposeAsync()
    {
        foreach (PosixSignalRegistration registration in _forwarded) registration.Dispose();
        _killSwitch?.Dispose();
        if (_terminal is not null) await _terminal.DisposeAsync();
    }

    private PosixSignalRegistration Intercept(PosixSignal signal) => PosixSignalRegistration.Create(signal, context =>
    {
        context.Cancel = true;
        Forward(signal);
    });

    private void Send(int signal)
    {
        if (signal == SignalNumber.Terminate) _sentTerminate = true;
        if (SignalGroup(signal) is not (0 or ErrorNoProcess) and int error)
            _warn($"could not forward signal: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    /// <summary>The kernel does not reuse a group's ID while the group has members, so this works after the leader has exited.</summary>
    /// <returns>The error number, or 0.</returns>
    private int SignalGroup(int signal) => LinuxProcess.SendSignal(-_id, signal) == 0 ? 0 : Marshal.GetLastPInvokeError();
}
