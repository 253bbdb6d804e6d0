using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Controls the OS-level disposition of signals that this process has not registered a handler for.</summary>
internal static partial class SignalActions
{
    private const nint Default = 0;
    private const nint Ignore = 1;

    /// <summary>Larger than <c>struct sigaction</c> on any platform. The handler is the struct's first field.</summary>
    private const int ActionSize = 512;

    /// <summary>
    /// Restores the default action of a signal that was inherited as ignored, e.g. from <c>nohup</c> or as a shell background job. .NET
    /// never delivers an ignored signal, but an agent must reload and stop on signals regardless of how it was started.
    /// </summary>
    /// <param name="signal">The OS signal number.</param>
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
