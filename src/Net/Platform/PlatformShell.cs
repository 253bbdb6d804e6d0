namespace Consul.Fast.Net.Platform;

/// <summary>The shell that runs scripts.</summary>
public static class PlatformShell
{
    /// <summary>The file name extension that the shell requires of a script.</summary>
    public static string ScriptExtension => OperatingSystem.IsWindows() ? ".cmd" : "";

    private static string WindowsShell => Path.Combine(Environment.SystemDirectory, "cmd.exe");

    /// <summary>Returns the arguments that run a script in a shell.</summary>
    /// <param name="shell">The user's shell; null or empty for <c>/bin/sh</c>. Windows always uses <c>cmd</c>.</param>
    public static string[] Command(string script, string? shell = null) => OperatingSystem.IsWindows()
        ? [WindowsShell, "/C", script]
        : [string.IsNullOrEmpty(shell) ? "/bin/sh" : shell, "-c", script];

    /// <summary>
    /// Returns the verbatim command line for the result of <see cref="Command"/> on Windows, where <c>cmd</c> does not understand the usual
    /// escaping of quotes. Returns null for any other command.
    /// </summary>
    internal static string? GetVerbatimArguments(IReadOnlyList<string> args) =>
        OperatingSystem.IsWindows() && args is [var program, "/C", var script] && program == WindowsShell ? $"/C \"{script}\"" : null;
}
