using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Lets a child's process group use the controlling terminal, which only the foreground group may read or configure.</summary>
/// <remarks>
/// The child becomes the foreground group only when it needs the terminal, so Ctrl-C normally reaches this process and the rest of
/// its pipeline. Ctrl-Z is ignored: it would suspend only one of the two groups.
/// </remarks>
internal sealed partial class TerminalSharing : IAsyncDisposable
{
    private const int ReadWriteCloseOnExec = 2 | 0x80000;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(50);

    private readonly SafeFileHandle _terminal;
    private readonly LinuxProcess _child;
    private readonly PeriodicTimer _timer = new(s_pollInterval);
    private readonly IDisposable[] _ignoredSignals;
    private readonly Task _polling;

    private TerminalSharing(SafeFileHandle terminal, LinuxProcess child, bool childNeedsTerminal)
    {
        _terminal = terminal;
        _child = child;
        // Ignoring SIGTTOU also allows this process to take the terminal back from the background.
        _ignoredSignals =
        [
            SignalActions.IgnoreTemporarily(SignalNumber.TerminalStop),
            SignalActions.IgnoreTemporarily(SignalNumber.TerminalInput),
            SignalActions.IgnoreTemporarily(SignalNumber.TerminalOutput),
        ];
        _polling = PollAsync(childNeedsTerminal);
    }

    /// <param name="child">The leader of a process group.</param>
    /// <param name="readsStdin">Whether the child inherited this process's standard input.</param>
    /// <returns>Null if this process has no controlling terminal.</returns>
    public static TerminalSharing? TryStart(LinuxProcess child, bool readsStdin)
    {
        int descriptor = Open("/dev/tty", ReadWriteCloseOnExec);
        if (descriptor < 0) return null;
        return new TerminalSharing(new SafeFileHandle(descriptor, ownsHandle: true), child, readsStdin && IsTerminal(0) == 1);
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _polling;
        // Fails only after a hangup, when there is no terminal to take back.
        if (GetForeground(_terminal) == _child.Id) _ = SetForeground(_terminal, GetOwnGroup());
        foreach (IDisposable ignored in _ignoredSignals) ignored.Dispose();
        _terminal.Dispose();
    }

    /// <summary>Polls, because no signal reports that a shell has moved a running job to the foreground.</summary>
    private async Task PollAsync(bool childNeedsTerminal)
    {
        do
        {
            int stopSignal = _child.TakeStopSignal();
            if (stopSignal == SignalNumber.TerminalStop) _child.Signal(SignalNumber.Continue);
            childNeedsTerminal |= stopSignal is SignalNumber.TerminalInput or SignalNumber.TerminalOutput;
            if (childNeedsTerminal && TryMoveChildToForeground())
            {
                _child.Signal(SignalNumber.Continue);
                childNeedsTerminal = false;
            }
        }
        while (await _timer.WaitForNextTickAsync());
    }

    /// <returns>False while this process is a background job.</returns>
    private bool TryMoveChildToForeground()
    {
        int foreground = GetForeground(_terminal);
        return foreground == _child.Id || (foreground == GetOwnGroup() && SetForeground(_terminal, _child.Id) == 0);
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "isatty")]
    private static partial int IsTerminal(int descriptor);

    [LibraryImport("libc", EntryPoint = "getpgrp")]
    private static partial int GetOwnGroup();

    [LibraryImport("libc", EntryPoint = "tcgetpgrp")]
    private static partial int GetForeground(SafeFileHandle terminal);

    [LibraryImport("libc", EntryPoint = "tcsetpgrp")]
    private static partial int SetForeground(SafeFileHandle terminal, int processGroup);
}
