using System.Runtime.InteropServices;
using Consul.Fast.Net.GoCompat;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Linux;

internal sealed partial class LinuxProcessCalls : IProcessCalls
{
    public bool IsChildOfInit => GetParentId() == 1;

    public void Initialize()
    {
        StandardStreams.ReplaceClosed();
        DescriptorTable.Raise();
        // Exit codes are lost while this signal is ignored, and once the runtime has set up signal handling it stays ignored.
        SignalActions.StopIgnoring(SignalNumber.ChildExited);
        if (Environment.ProcessId == 1) Environment.Exit(InitProcess.Run());
    }

    public bool IsOutputRead() => StandardStreams.IsOutputRead();

    public bool IsSocket(int descriptor, string inode) => new FileInfo($"/proc/self/fd/{descriptor}").LinkTarget == $"socket:[{inode}]";

    public void StopIgnoring(PosixSignal signal) => SignalActions.StopIgnoring(SignalNumber.Get(signal));

    public unsafe void ReleasePages(byte[] array)
    {
        const int DontNeed = 4;
        nuint page = (nuint)Environment.SystemPageSize;
        fixed (byte* first = array)
        {
            // Release only the pages that lie fully inside the array; the outer pages are shared with its header and adjacent objects.
            nuint start = ((nuint)first + page - 1) & ~(page - 1);
            nuint end = ((nuint)first + (nuint)array.Length) & ~(page - 1);
            // A failure is harmless.
            if (start < end) _ = Advise(start, end - start, DontNeed);
        }
    }

    public void PrepareNativeHeap() => NativeHeap.MarkArena();

    public void TrimNativeHeap() => NativeHeap.Trim();

    public SpawnedProcess? Start(ProcessLaunch launch, out string failure) => LinuxProcess.Start(launch, out failure);

    public IWatchdog? TryCreateWatchdog(out string? failure) => Watchdog.TryCreate(out failure);

    /// <summary>The program inherits the file as an anonymous file in memory. Never returns a result.</summary>
    public Task<int> ExecAsync(Func<string, string[]> command, byte[] fileContent)
    {
        const int ErrorNoEntry = 2;
        int descriptor = CreateMemoryFile("consul-fast", 0);
        if (descriptor < 0) throw new IOException($"memfd_create: {GoErrors.SystemText(Marshal.GetLastPInvokeError())}");
        using var file = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.Write(file, fileContent, 0);
        string[] args = command($"/dev/fd/{descriptor}");
        NativeEnvironment.Restore();
        _ = ExecPath(args[0], [.. args, null]);
        int error = Marshal.GetLastPInvokeError();
        string message = $"{args[0]}: {GoErrors.SystemText(error)}";
        throw error == ErrorNoEntry ? new FileNotFoundException(message) : new IOException(message);
    }

    [LibraryImport("libc", EntryPoint = "getppid")]
    private static partial int GetParentId();

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint start, nuint length, int advice);

    [LibraryImport("libc", EntryPoint = "memfd_create", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int CreateMemoryFile(string name, uint flags);

    [LibraryImport("libc", EntryPoint = "execvp", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ExecPath(string file, string?[] arguments);
}
