using System.Runtime.InteropServices;

namespace Consul.Fast.Tests.Harness;

/// <summary>Unix signals.</summary>
internal static partial class Signal
{
    public const int Hangup = 1;
    public const int Interrupt = 2;
    public const int Kill = 9;
    public const int UserOne = 10;
    public const int UserTwo = 12;
    public const int Terminate = 15;
    public const int Continue = 18;
    public const int Stop = 19;

    public static void Send(int processId, int signal)
    {
        if (KillProcess(processId, signal) != 0) throw new InvalidOperationException($"kill {processId} failed: {Marshal.GetLastPInvokeError()}");
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int KillProcess(int processId, int signal);
}
