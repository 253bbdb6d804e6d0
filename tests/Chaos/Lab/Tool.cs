using System.Diagnostics;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>Runs system programs synchronously.</summary>
internal static class Tool
{
    /// <summary>The folders in PATH, plus the sbin folders, which PATH may lack.</summary>
    public static IReadOnlyList<string> Folders { get; } =
        [.. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries), "/usr/sbin", "/sbin"];

    /// <exception cref="InvalidOperationException">The program failed; the message contains its output.</exception>
    public static void Run(string program, params string[] words)
    {
        if (!TryRun(out string output, program, words))
        {
            throw new InvalidOperationException($"{program} {string.Join(' ', words)}: {output.Trim()}");
        }
    }

    /// <param name="output">Standard output followed by standard error.</param>
    public static bool TryRun(out string output, string program, params string[] words)
    {
        string path = Folders.Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists) ?? program;
        var start = new ProcessStartInfo(path, words) { RedirectStandardError = true, RedirectStandardOutput = true };
        using Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        output = process.StandardOutput.ReadToEnd() + errors.Result;
        process.WaitForExit();
        return process.ExitCode == 0;
    }
}
