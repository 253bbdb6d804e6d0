using System.Runtime.InteropServices;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>
/// Process 1 of a container. The kernel discards every signal that this process does not handle, even the SIGKILL of its own
/// <see cref="Watchdog"/>. It therefore runs the command line in a child, forwards signals to it, and reaps orphans.
/// </summary>
/// <remarks>
/// The child stays in this process group, so a terminal treats both as one job. Signals are received without the runtime's handlers, which
/// may reap children and discard their exit codes.
/// </remarks>
internal static unsafe partial class InitProcess
{
    private const int Block = 0;
    private const int AnyChild = -1;
    private const int WaitNoHang = 1;
    private const int SentByKernel = 0x80;
    private const int KilledExitCodeBase = 128;

    /// <summary>The size of both <c>sigset_t</c> and <c>siginfo_t</c>.</summary>
    private const int StructureBytes = 128;

    private static ReadOnlySpan<int> AwaitedSignals =>
    [
        SignalNumber.Hangup, SignalNumber.Interrupt, SignalNumber.Quit, SignalNumber.UserOne, SignalNumber.UserTwo, SignalNumber.Terminate,
        SignalNumber.ChildExited,
    ];

    /// <summary>Returns the child's exit code, or 128 plus the signal that killed it, as a shell does.</summary>
    public static int Run()
    {
        if (Environment.ProcessPath is not { } program) return Fail("the path of the binary is unknown");
        // The first argument of a JIT build is its assembly, which "dotnet" expects after its own name.
        string[] args = Path.GetFileName(program) == "dotnet"
            ? [program, .. Environment.GetCommandLineArgs()] : Environment.GetCommandLineArgs();
        byte* signals = stackalloc byte[StructureBytes];
        if (!BlockSignals(signals))
        {
            // The runtime's existing threads would still take these signals. After an exec, every thread inherits this thread's mask.
            _ = Exec(program, [.. args, null]);
            return Fail($"exec {program}: {GoErrors.SystemText(Marshal.GetLastPInvokeError())}");
        }

        int error = LinuxProcess.SpawnInThisGroup(program, args, out int child);
        return error == 0 ? Supervise(child, signals) : Fail($"spawn {program}: {GoErrors.SystemText(error)}");
    }

    /// <summary>Fills a set with the awaited signals, and blocks them in this thread.</summary>
    /// <returns>Whether all of them were blocked already.</returns>
    private static bool BlockSignals(byte* signals)
    {
        byte* previous = stackalloc byte[StructureBytes];
        // These calls fail only for an invalid argument.
        _ = LinuxProcess.SignalsEmpty(signals);
        foreach (int signal in AwaitedSignals) _ = AddSignal(signals, signal);
        _ = ChangeMask(Block, signals, previous);
        foreach (int signal in AwaitedSignals)
        {
            if (HasSignal(previous, signal) != 1) return false;
        }

        return true;
    }

    private static int Supervise(int child, byte* signals)
    {
        // siginfo_t: the third integer identifies the sender.
        int* information = stackalloc int[StructureBytes / sizeof(int)];
        while (true)
        {
            int signal = AwaitSignal(signals, information);
            // The child has received its own signal for Ctrl-C or Ctrl-\, and would take a second one as a request to skip its cleanup.
            bool isFromTerminal = signal is SignalNumber.Interrupt or SignalNumber.Quit && information[2] == SentByKernel;
            if (signal is > 0 and not SignalNumber.ChildExited && !isFromTerminal) _ = LinuxProcess.SendSignal(child, signal);
            if (ReapAll(child) is { } exitCode) return exitCode;
        }
    }

    /// <returns>The child's exit code, or null while it runs.</returns>
    private static int? ReapAll(int child)
    {
        while (LinuxProcess.WaitPid(AnyChild, out int status, WaitNoHang) is > 0 and int pid)
        {
            if (pid == child) return (status & 0x7f) is not 0 and int signal ? KilledExitCodeBase + signal : (status >> 8) & 0xff;
        }

        return null;
    }

    private static int Fail(string reason)
    {
        Console.Error.WriteLine($"Error: cannot run as process 1: {reason}. Start the container with an init, such as docker run --init.");
        return 1;
    }

    [LibraryImport("libc", EntryPoint = "sigaddset")]
    private static partial int AddSignal(byte* signals, int signal);

    [LibraryImport("libc", EntryPoint = "sigismember")]
    private static partial int HasSignal(byte* signals, int signal);

    [LibraryImport("libc", EntryPoint = "sigprocmask")]
    private static partial int ChangeMask(int operation, byte* signals, byte* previous);

    /// <returns>The signal, or -1 after an interruption.</returns>
    [LibraryImport("libc", EntryPoint = "sigwaitinfo")]
    private static partial int AwaitSignal(byte* signals, int* information);

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Exec(string path, string?[] arguments);
}
