using System.Runtime.InteropServices;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// A child process that this process must reap. Used instead of .NET's <c>Process</c> class, which can neither create a process group nor
/// connect stdin to <c>/dev/null</c>. Thread safe.
/// </summary>
internal sealed partial class OwnProcess
{
    /// <summary>SIGCHLD. Exit codes are lost while this signal is ignored.</summary>
    public const int EndSignal = 17;

    private const int WaitStackBytes = 64 * 1024;

    private readonly Lock _gate = new();
    private readonly bool _ownGroup;
    private bool _reaped;

    private OwnProcess(int pid, bool ownGroup)
    {
        Id = pid;
        _ownGroup = ownGroup;
    }

    public int Id { get; }

    /// <summary>Starts a program without a shell. Returns null and an error message if it cannot be started.</summary>
    public static OwnProcess? Start(ProcessLaunch launch, out string error)
    {
        string file = launch.Args[0];
        if (file.Length == 0)
        {
            error = "exec: no command";
            return null;
        }

        int pid = 0;
        // A NUL byte would truncate the argument and run a different command.
        int fault = launch.Args.Any(static arg => arg.Contains('\0', StringComparison.Ordinal)) ? ErrorInvalid : Spawn(launch, out pid);
        if (fault == 0)
        {
            error = "";
            return new OwnProcess(pid, launch.OwnGroup);
        }

        error = fault == ErrorNoEntry && !file.Contains('/', StringComparison.Ordinal)
            ? $"exec: \"{file}\": executable file not found in $PATH"
            : $"fork/exec {file}: {Marshal.GetPInvokeErrorMessage(fault).ToLowerInvariant()}";
        return null;
    }

    /// <summary>
    /// Sends a signal to the process, or to its group if it has its own. Returns an error message, or null on success or if the process has
    /// been reaped.
    /// </summary>
    public string? Signal(int signal)
    {
        lock (_gate)
        {
            // After the process is reaped, its PID may be reused.
            if (_reaped || Kill(_ownGroup ? -Id : Id, signal) == 0) return null;
        }

        return Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
    }

    public bool TryReap(out ProcessEnd end)
    {
        lock (_gate)
        {
            int answer = WaitPid(Id, out int status, WaitNoHang);
            // An error means that the process was reaped elsewhere: it has exited, and its exit code is lost.
            end = answer == Id ? new ProcessEnd(status) : ProcessEnd.Unknown;
            return _reaped = answer != 0;
        }
    }

    /// <summary>Completes as soon as the process exits. Uses a dedicated thread, so call it only for a few processes.</summary>
    public Task<ProcessEnd> WaitAsync()
    {
        var ended = new TaskCompletionSource<ProcessEnd>(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(Wait, WaitStackBytes) { IsBackground = true, Name = "end of a process" }.Start();
        return ended.Task;

        void Wait()
        {
            AwaitEnd(Id);
            TryReap(out ProcessEnd end);
            ended.SetResult(end);
        }
    }
}
