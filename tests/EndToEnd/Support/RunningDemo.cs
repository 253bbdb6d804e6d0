using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A process of <c>consul-fast demo</c>, with free ports and its own temporary directory.</summary>
internal sealed partial class RunningDemo : IDisposable
{
    public static readonly TimeSpan Deadline = 4 * Until.Deadline;

    /// <param name="shell">A script to run on a terminal, in which <c>$DEMO</c> is the command. Without it, stdin is closed.</param>
    public RunningDemo(
        int datacenters = 1, int servers = 1, int clients = 0, Dictionary<string, string>? environment = null, string? shell = null)
    {
        BasePort = Ports.FreeRange(10 * datacenters * (servers + clients));
        string[] words = ["demo", $"-datacenters={datacenters}", $"-servers={servers}", $"-clients={clients}", $"-base-port={BasePort}"];
        ProcessStartInfo start = shell is null
            ? new(ProgramFile.FullPath, words) : new("script", ["--quiet", "--return", "--command", shell, "/dev/null"]);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.Environment["DEMO"] = $"{ProgramFile.FullPath} {string.Join(' ', words)}";
        start.Environment["SHELL"] = "/bin/bash";
        start.Environment["TMPDIR"] = Folder;
        foreach ((string name, string value) in environment ?? []) start.Environment[name] = value;
        Process = Process.Start(start)!;
        Output = new ProcessOutput(Process);
        if (shell is null) Process.StandardInput.Close();
        Api = new Api($"http://127.0.0.1:{BasePort}");
    }

    public int BasePort { get; }

    public string Folder { get; } = Leftovers.NewFolder("demo");

    public Process Process { get; }

    public ProcessOutput Output { get; }

    /// <summary>The API of the first agent.</summary>
    public Api Api { get; }

    public Task UntilReadyAsync() => UntilPrintedAsync("Ctrl-C ends the demo");

    public Task UntilPrintedAsync(string pattern) =>
        Until.True(() => Regex.IsMatch(Output.Text, pattern, RegexOptions.Singleline), () => $"{pattern} in:\n{Output.Text}", Deadline);

    public Task<CommandResult> TryAsync(string verb, params string[] arguments) =>
        CommandResult.Create(["demo", verb, $"-base-port={BasePort}", .. arguments], deadline: Deadline);

    /// <summary>Runs a subcommand that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string verb, params string[] arguments)
    {
        CommandResult result = await TryAsync(verb, arguments);
        Assert.True(result.Exit == 0, result.Error + Output.Text);
        return result.Out.TrimEnd();
    }

    public async Task<int[]> GetProcessIdsAsync() =>
        [.. ProcessId().Matches(await RunAsync("status")).Select(static id => int.Parse(id.Value, CultureInfo.InvariantCulture))];

    public async Task<int> WaitForExitAsync()
    {
        await Process.WaitForExitAsync().WaitAsync(Deadline);
        return Process.ExitCode;
    }

    public void Dispose()
    {
        Process.Kill(entireProcessTree: true);
        Process.Dispose();
        Api.Dispose();
    }

    [GeneratedRegex(@"(?<=:\d+ +\d+ +)\d+")]
    private static partial Regex ProcessId();
}
