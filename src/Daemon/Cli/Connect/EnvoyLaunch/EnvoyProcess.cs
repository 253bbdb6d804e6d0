using System.Runtime.InteropServices;
using Consul.Fast.Net.GoCompat;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Daemon.Cli.Connect.EnvoyLaunch;

/// <summary>
/// Replaces this process with Envoy. The bootstrap contains the ACL token, so Envoy inherits it as an anonymous file in memory.
/// </summary>
internal static partial class EnvoyProcess
{
    private const int ErrorNoEntry = 2;

    private static readonly string[] s_hotRestartOptions =
        ["--restart-epoch", "--hot-restart-version", "--drain-time-s", "--parent-shutdown-time-s"];

    /// <summary>Returns only if Envoy cannot be started.</summary>
    /// <param name="binary">A path, or a name to search in <c>PATH</c>.</param>
    /// <returns>The error message.</returns>
    public static string Exec(string binary, string[] options, byte[] bootstrap)
    {
        int descriptor = CreateMemoryFile("envoy-bootstrap", 0);
        if (descriptor < 0) return $"Failed to exec envoy: memfd_create: {GoErrors.SystemText(Marshal.GetLastPInvokeError())}";
        using var file = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.Write(file, bootstrap, 0);
        // Hot restart uses a fixed shared memory name, which prevents a second Envoy on the same host.
        string[] hotRestart = options.Any(static option => s_hotRestartOptions.Contains(option.Split('=')[0]))
            ? [] : ["--disable-hot-restart"];
        _ = ExecPath(binary, [binary, "--config-path", $"/dev/fd/{descriptor}", .. hotRestart, .. options, null]);
        int error = Marshal.GetLastPInvokeError();
        return error == ErrorNoEntry && !binary.Contains('/', StringComparison.Ordinal)
            ? $"Couldn't find envoy binary: exec: \"{binary}\": executable file not found in $PATH"
            : $"Failed to exec envoy: {binary}: {GoErrors.SystemText(error)}";
    }

    [LibraryImport("libc", EntryPoint = "memfd_create", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int CreateMemoryFile(string name, uint flags);

    [LibraryImport("libc", EntryPoint = "execvp", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ExecPath(string file, string?[] arguments);
}
