using System.Runtime.InteropServices;

namespace Consul.Fast.Daemon.Cli;

/// <summary>What the system does with a signal before this process asks for it.</summary>
internal static partial class SignalActions
{
    private const nint Default = 0;
    private const nint Ignore = 1;

    /// <summary>More than any system's description of an action; it begins with the handler.</summary>
    private const int ActionSize = 512;

    /// <summary>
    /// Undoes that the parent process ignores a signal, as <c>nohup</c> and shells do for background processes. The framework
    /// respects that and would never report the signal, but an agent must reload and stop on signals, however it was started.
    /// </summary>
    /// <param name="signal">Its number on this system.</param>
    public static unsafe void StopIgnoring(int signal)
    {
        byte* action = stackalloc byte[ActionSize];
        if (GetAction(signal, null, action) == 0 && *(nint*)action == Ignore) SetHandler(signal, Default);
    }

    /// <summary>Ignores a signal until the result is disposed. Only for signals that the runtime does not handle.</summary>
    public static IDisposable IgnoreTemporarily(int signal) => new SavedAction(signal, SetHandler(signal, Ignore));

    [LibraryImport("libc", EntryPoint = "sigaction")]
    private static unsafe partial int GetAction(int signal, byte* set, byte* previous);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetHandler(int signal, nint handler);

    private sealed class SavedAction(int signal, nint handler) : IDisposable
    {
        public void Dispose() => SetHandler(signal, handler);
    }
}
