using System.Diagnostics;

namespace Consul.Fast.Tests.Harness;

/// <summary>The exit code and output of a finished CLI command.</summary>
internal sealed record CommandResult(int Exit, string Out, string Error)
{
    public static async Task<CommandResult> Create(
        string[] words, Dictionary<string, string>? environment = null, string? folder = null, TimeSpan? deadline = null,
        string? program = null)
    {
        var start = new ProcessStartInfo(program ?? ProgramFile.FullPath, words)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder ?? Path.GetTempPath(),
        };
        foreach ((string name, string value) in environment ?? []) start.Environment[name] = value;
        using Process process = Process.Start(start)!;
        process.StandardInput.Close();
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> error = process.StandardError.ReadToEndAsync();
        using var timeout = new CancellationTokenSource(deadline ?? Until.Deadline);
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new TimeoutException($"consul-fast {string.Join(' ', words)} did not end.");
        }

        return new CommandResult(process.ExitCode, await output, await error);
    }
}
