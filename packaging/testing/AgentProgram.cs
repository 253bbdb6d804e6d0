using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Consul.Fast.Testing;

/// <summary>Finds the agent to run: the package's native binary for this platform, or else its portable build.</summary>
internal static class AgentProgram
{
    private static readonly string s_folder = Path.Combine(AppContext.BaseDirectory, "consul-fast");

    /// <param name="path">Null for the agent in the package.</param>
    public static ProcessStartInfo CreateStartInfo(string? path)
    {
        path ??= FindNative() ?? Path.Combine(s_folder, "portable", "consul-fast.dll");
        if (!File.Exists(path)) throw new FileNotFoundException($"The agent {path} does not exist.", path);
        ProcessStartInfo start = path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase) ? new(FindDotnet(), [path]) : new(path);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = start.CreateNoWindow = true;
        // Settings for the developer's own agent must not affect a test.
        foreach (string name in start.Environment.Keys.Where(static name => name.StartsWith("CONSUL_", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(name);
        return start;
    }

    private static string? FindNative()
    {
        if (!OperatingSystem.IsLinux()) return null;
        string architecture = RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant();
        string path = Path.Combine(s_folder, $"linux-{architecture}", "consul-fast");
        // The binary needs glibc.
        if (!File.Exists(path) || Directory.EnumerateFiles("/lib", "ld-musl-*").Any()) return null;
        // A package does not preserve file modes.
        UnixFileMode mode = File.GetUnixFileMode(path);
        if (!mode.HasFlag(UnixFileMode.UserExecute)) File.SetUnixFileMode(path, mode | UnixFileMode.UserExecute);
        return path;
    }

    /// <summary>Prefers the installation that runs the tests, which need not be on the path.</summary>
    private static string FindDotnet()
    {
        string name = OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet";
        string path = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", name));
        return File.Exists(path) ? path : name;
    }
}
