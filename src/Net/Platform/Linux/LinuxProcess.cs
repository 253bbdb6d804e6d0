using System.IO.Pipes;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>
/// A child in its own process group, so that signals reach all of its descendants, and signals for this process do not reach it. Used
/// instead of .NET's <c>Process</c> class, which can neither create a process group nor connect stdin to <c>/dev/null</c>.
/// </summary>
internal sealed partial class LinuxProcess : SpawnedProcess
{
    private const int WaitStackBytes = 64 * 1024;
    private const int SignalMask = 0x7f;
    private const int CoreDumped = 0x80;

    private readonly Lock _gate = new();
    private readonly bool _inheritsInput;
    private bool _reaped;

    private LinuxProcess(int pid, bool inheritsInput) => (Id, _inheritsInput) = (pid, inheritsInput);

    public override int Id { get; }

    public static LinuxProcess? Start(ProcessLaunch launch, out string error)
    {
        error = launch.Validate() ?? "";
        if (error.Length > 0) return null;
        using ChildPipe input = new(PipeDirection.Out), output = new(PipeDirection.In), errors = new(PipeDirection.In);
        if (((launch.Input is not null || launch.HoldsInputOpen) && !input.TryOpen(out error))
            || (launch.Output != ProcessOutputMode.Inherited && !output.TryOpen(out error))
            || (launch.Output == ProcessOutputMode.Separate && !errors.TryOpen(out error))) return null;
        int? stdin = launch.InheritsInput ? 0 : input.ChildEnd;
        int problem = Spawn(launch, (stdin, output.ChildEnd ?? 1, errors.ChildEnd ?? output.ChildEnd ?? 2), out int pid);
        if (problem != 0)
        {
            error = problem == ErrorNoEntry
                ? launch.NotFoundError : launch.FormatError(Marshal.GetPInvokeErrorMessage(problem).ToLowerInvariant());
            return null;
        }

        var process = new LinuxProcess(pid, launch.InheritsInput) { Output = output.TakeStream(), Errors = errors.TakeStream() };
        if (launch.HoldsInputOpen) process.HoldInputOpen(input.TakeStream());
        else if (launch.Input is { } bytes) _ = process.WriteInputAsync(input.TakeStream(), bytes);
        return process;
    }

    public override string? Kill() => Signal(SignalNumber.Kill);

    public override IProcessGroup Supervise(Action<string> warn) => new LinuxProcessGroup(this, _inheritsInput, warn);

    /// <summary>Sends a signal to the group. Returns an error message, or null on success or if the process has been reaped.</summary>
    public string? Signal(int signal)
    {
        lock (_gate)
        {
            // After the process is reaped, its PID may be reused.
            if (_reaped || SendSignal(-Id, signal) == 0) return null;
        }

        return Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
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

    private protected override bool TryReap(out ProcessEnd end)
    {
        lock (_gate)
        {
            int response = WaitPid(Id, out int status, WaitNoHang);
            // An error means that the process was reaped elsewhere: it has exited, and its exit code is lost.
            end = response != Id ? ProcessEnd.Unknown
                : (status & SignalMask) == 0 ? ProcessEnd.FromCode((status >> 8) & 0xff)
                : ProcessEnd.FromSignal(status & SignalMask, (status & CoreDumped) != 0);
            return _reaped = response != 0;
        }
    }

    /// <summary>An optional pipe to a child. Disposing it closes this process's copy of the child's end, which would hide EOF.</summary>
    /// <param name="direction">The direction in which this process uses the pipe.</param>
    private sealed class ChildPipe(PipeDirection direction) : IDisposable
    {
        private SafePipeHandle? _own;
        private SafePipeHandle? _child;

        public int? ChildEnd => (int?)_child?.DangerousGetHandle();

        public bool TryOpen(out string error) =>
            direction == PipeDirection.In ? TryOpenPipe(out _own, out _child, out error) : TryOpenPipe(out _child, out _own, out error);

        public Stream TakeStream()
        {
            (SafePipeHandle? own, _own) = (_own, null);
            return own is null ? Stream.Null : new AnonymousPipeClientStream(direction, own);
        }

        public void Dispose()
        {
            _own?.Dispose();
            _child?.Dispose();
        }
    }
}
