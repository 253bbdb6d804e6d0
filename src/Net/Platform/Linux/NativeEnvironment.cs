using System.Runtime.InteropServices;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>The environment that libc reads, which <see cref="Environment"/> cannot change. Works with any libc. Not thread safe.</summary>
internal static partial class NativeEnvironment
{
    /// <param name="value">Null to remove the variable.</param>
    public static void Set(string name, string? value)
    {
        if ((value is null ? UnsetVariable(name) : SetVariable(name, value, overwrite: 1)) != 0)
            throw new IOException($"cannot set {name}: {GoErrors.SystemText(Marshal.GetLastPInvokeError())}");
    }

    [LibraryImport("libc", EntryPoint = "setenv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "unsetenv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int UnsetVariable(string name);
}
