using System.Collections;
using System.Runtime.InteropServices;
using System.Text;
using Consul.Fast.Net.Transport;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>The libc calls that spawn, signal and reap a process.</summary>
internal sealed unsafe partial class LinuxProcess
{
    private const int ErrorNoEntry = 2;
    private const int ErrorInterrupted = 4;
    private const int CloseOnExec = 0x80000;
    private const int WaitNoHang = 1;
    private const int WaitStopped = 2;
    private const int WaitExited = 4;
    private const int WaitNoReap = 0x1000000;
    private const int WaitForPid = 1;
    private const short SpawnSetGroup = 2;
    private const short SpawnSetSignalDefaults = 4;
    private const short SpawnSetSignalMask = 8;

    /// <summary>Larger than the spawn attributes (336 bytes) and file actions (80 bytes) of any C library in use.</summary>
    private const int OpaqueSize = 512;

    /// <summary>The environment never changes while the agent runs, so its native form is built once and never freed.</summary>
    private static readonly byte** NativeEnvironment = ToNative(EnvironmentWith(new Dictionary<string, string>(), []));

    /// <summary>Opens a close-on-exec pipe. Returns false and an error message on failure.</summary>
    public static bool TryOpenPipe(out SafePipeHandle reading, out SafePipeHandle writing, out string error)
    {
        int* ends = stackalloc int[2];
        bool opened = Pipe2(ends, CloseOnExec) == 0;
        error = opened ? "" : $"pipe: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError()).ToLowerInvariant()}";
        reading = new SafePipeHandle(opened ? ends[0] : -1, ownsHandle: opened);
        writing = new SafePipeHandle(opened ? ends[1] : -1, ownsHandle: opened);
        return opened;
    }

    /// <summary>Returns the signal that stopped the process since the last call, or 0.</summary>
    public int TakeStopSignal()
    {
        // siginfo_t: the signal is the seventh integer, and stays 0 when there is nothing to report.
        int* information = stackalloc int[OpaqueSize / sizeof(int)];
        information[6] = 0;
        return WaitId(WaitForPid, Id, (byte*)information, WaitStopped | WaitNoHang) == 0 ? information[6] : 0;
    }

    /// <summary>Starts a child that shares this process's group, streams and environment, and has no blocked signals.</summary>
    /// <returns>The error number, or 0.</returns>
    public static int SpawnInThisGroup(string program, string[] args, out int pid)
    {
        byte* attributes = stackalloc byte[OpaqueSize];
        byte* signals = stackalloc byte[OpaqueSize];
        pid = 0;
        byte** path = ToNative([program]);
        byte** arguments = ToNative(args);
        _ = SignalsEmpty(signals);
        int error = AttributesInit(attributes);
        if (error == 0) error = AttributesSetMask(attributes, signals);
        if (error == 0) error = AttributesSetFlags(attributes, SpawnSetSignalMask);
        if (error == 0) error = SpawnPath(out pid, path[0], actions: null, attributes, arguments, NativeEnvironment);
        _ = AttributesDestroy(attributes);
        Free(path);
        Free(arguments);
        return error;
    }

    private static int Spawn(ProcessLaunch launch, (int? Input, int Output, int Error) streams, out int pid)
    {
        byte* actions = stackalloc byte[OpaqueSize];
        byte* attributes = stackalloc byte[OpaqueSize];
        byte* signals = stackalloc byte[OpaqueSize];
        pid = 0;
        byte** arguments = ToNative(launch.Args);
        byte** environment = launch.Variables.Count == 0 && launch.OmittedVariables.Count == 0
            ? NativeEnvironment : ToNative(EnvironmentWith(launch.Variables, launch.OmittedVariables));
        int error = FileActionsInit(actions);
        if (error == 0) error = AttributesInit(attributes);
        if (error == 0) error = Connect(actions, streams);
        if (error == 0) error = Prepare(attributes, signals);
        if (error == 0) error = SpawnPath(out pid, arguments[0], actions, attributes, arguments, environment);
        _ = FileActionsDestroy(actions);
        _ = AttributesDestroy(attributes);
        Free(arguments);
        if (environment != NativeEnvironment) Free(environment);
        return error;
    }

    private static int Connect(byte* actions, (int? Input, int Output, int Error) streams)
    {
        int error = streams.Input is { } input
            ? FileActionsDuplicate(actions, input, 0) : FileActionsOpen(actions, 0, "/dev/null", 0, 0);
        if (error == 0) error = FileActionsDuplicate(actions, streams.Output, 1);
        return error != 0 ? error : FileActionsDuplicate(actions, streams.Error, 2);
    }

    private static int Prepare(byte* attributes, byte* signals)
    {
        int error = AttributesSetGroup(attributes, 0);
        _ = SignalsEmpty(signals);
        if (error == 0) error = AttributesSetMask(attributes, signals);
        // Ignored signals are inherited by the child: SIGPIPE, which the runtime ignores, and any that the agent's parent ignored.
        _ = SignalsFill(signals);
        if (error == 0) error = AttributesSetDefaults(attributes, signals);
        return error != 0 ? error : AttributesSetFlags(attributes, SpawnSetSignalDefaults | SpawnSetSignalMask | SpawnSetGroup);
    }

    private static string[] EnvironmentWith(IReadOnlyDictionary<string, string> more, IReadOnlyList<string> omitted) =>
    [
        .. Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Where(pair => pair.Key is string name && !more.ContainsKey(name) && !omitted.Contains(name) && !SocketRuntime.IsInternal(name))
            .Select(static pair => $"{pair.Key}={pair.Value}"),
        .. more.Select(static pair => $"{pair.Key}={pair.Value}"),
    ];

    /// <summary>Converts strings to a null-terminated array of null-terminated UTF-8 strings.</summary>
    private static byte** ToNative(IReadOnlyList<string> texts)
    {
        var pointers = (byte**)NativeMemory.AllocZeroed((nuint)texts.Count + 1, (nuint)sizeof(byte*));
        for (int i = 0; i < texts.Count; i++)
        {
            int length = Encoding.UTF8.GetByteCount(texts[i]);
            pointers[i] = (byte*)NativeMemory.AllocZeroed((nuint)length + 1);
            Encoding.UTF8.GetBytes(texts[i], new Span<byte>(pointers[i], length));
        }

        return pointers;
    }

    private static void Free(byte** texts)
    {
        for (int i = 0; texts[i] is not null; i++) NativeMemory.Free(texts[i]);
        NativeMemory.Free(texts);
    }

    /// <summary>Blocks until the process exits, without reaping it, so that its PID stays reserved.</summary>
    private static void AwaitEnd(int pid)
    {
        byte* information = stackalloc byte[OpaqueSize];
        while (WaitId(WaitForPid, pid, information, WaitExited | WaitNoReap) != 0 && Marshal.GetLastPInvokeError() == ErrorInterrupted)
        {
            // Interrupted by a signal (EINTR); retry.
        }
    }

    [LibraryImport("libc", EntryPoint = "pipe2", SetLastError = true)]
    private static partial int Pipe2(int* ends, int flags);

    [LibraryImport("libc", EntryPoint = "waitid", SetLastError = true)]
    private static partial int WaitId(int kind, int pid, byte* information, int options);

    [LibraryImport("libc", EntryPoint = "waitpid", SetLastError = true)]
    internal static partial int WaitPid(int pid, out int status, int options);

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    internal static partial int SendSignal(int pid, int signal);

    [LibraryImport("libc", EntryPoint = "sigemptyset")]
    internal static partial int SignalsEmpty(byte* signals);

    [LibraryImport("libc", EntryPoint = "sigfillset")]
    private static partial int SignalsFill(byte* signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnp")]
    private static partial int SpawnPath(out int pid, byte* file, byte* actions, byte* attributes, byte** arguments, byte** environment);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_init")]
    private static partial int FileActionsInit(byte* actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_destroy")]
    private static partial int FileActionsDestroy(byte* actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_addopen", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int FileActionsOpen(byte* actions, int descriptor, string path, int flags, uint mode);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_adddup2")]
    private static partial int FileActionsDuplicate(byte* actions, int descriptor, int newDescriptor);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_init")]
    private static partial int AttributesInit(byte* attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_destroy")]
    private static partial int AttributesDestroy(byte* attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    private static partial int AttributesSetFlags(byte* attributes, short flags);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setpgroup")]
    private static partial int AttributesSetGroup(byte* attributes, int group);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigmask")]
    private static partial int AttributesSetMask(byte* attributes, byte* signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigdefault")]
    private static partial int AttributesSetDefaults(byte* attributes, byte* signals);
}
