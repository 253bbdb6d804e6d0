using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Makes the kernel send SIGKILL to a process group when this process dies, even by SIGKILL. Disposing disarms it.</summary>
/// <remarks>
/// This process holds both ends of a pipe in signal-driven mode, with the group as their owner. When the kernel closes one end, it
/// signals the owner of the other. Unlike <c>PR_SET_PDEATHSIG</c> this reaches grandchildren, and it needs no helper process.
/// </remarks>
internal sealed partial class KillSwitch : IDisposable
{
    private const int SetFlags = 4;
    private const int SetOwner = 8;
    private const int SetSignal = 10;
    private const int SignalDriven = 0x2000;

    private readonly SafePipeHandle[] _ends;

    private KillSwitch(SafePipeHandle[] ends) => _ends = ends;

    /// <returns>Null and the error if the system does not support it.</returns>
    public static KillSwitch? TryArm(int processGroup, out string error)
    {
        if (!LinuxProcess.TryOpenPipe(out SafePipeHandle reading, out SafePipeHandle writing, out error)) return null;
        var killSwitch = new KillSwitch([reading, writing]);
        if (Arm(reading, processGroup) && Arm(writing, processGroup)) return killSwitch;
        error = $"fcntl: {Marshal.GetLastPInvokeErrorMessage()}";
        killSwitch.Dispose();
        return null;
    }

    public void Dispose()
    {
        // Both ends are disarmed before either is closed. Clearing the flags of an open pipe cannot fail.
        foreach (SafePipeHandle end in _ends) _ = Control(end, SetFlags, 0);
        foreach (SafePipeHandle end in _ends) end.Dispose();
    }

    private static bool Arm(SafePipeHandle end, int processGroup) =>
        Control(end, SetOwner, -processGroup) == 0
        && Control(end, SetSignal, SignalNumber.Kill) == 0
        && Control(end, SetFlags, SignalDriven) == 0;

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeHandle file, int command, int argument);
}
