using System.Runtime.InteropServices;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>The environment that libc reads, which <see cref="Environment"/> cannot change. Works with any libc. Not thread safe.</summary>
internal static partial class NativeEnvironment
{
    private static readonly List<string> s_overridden = [];

    /// <summary>Changes a variable for this process's native libraries. Neither .NET nor child processes see the change.</summary>
    public static void Override(string name, string value)
    {
        // .NET copies the environment at its first change, and passes that copy to child processes.
        Environment.SetEnvironmentVariable(name, Environment.GetEnvironmentVariable(name));
        s_overridden.Add(name);
        Set(name, value);
    }

    /// <summary>Reverts every override, for a program that replaces this process and inherits libc's environment.</summary>
    public static void Restore()
    {
        foreach (string name in s_overridden) Set(name, Environment.GetEnvironmentVariable(name));
    }

    /// <param name="value">Null to remove the variable.</param>
    private static void Set(string name, string? value)
    {
        if ((value is null ? UnsetVariable(name) : SetVariable(name, value, overwrite: 1)) != 0)
            throw new IOException($"cannot set {name}: {GoErrors.SystemText(Marshal.GetLastPInvokeError())}");
    }

    [LibraryImport("libc", EntryPoint = "setenv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "unsetenv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int UnsetVariable(string name);
}
