using System.Diagnostics;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Runs <c>bench</c> with a small load, and with a grace period that a busy machine cannot exceed.</summary>
internal sealed class BenchProcess : IDisposable
{
    private static readonly TimeSpan s_deadline = 4 * Until.Deadline;

    private readonly Process _process;
    private readonly Task<string> _output, _error;

    /// <summary>Starts a run that continues until it gets a signal.</summary>
    public BenchProcess(Agent agent, params string[] flags)
    {
        // The tests themselves may run under nohup.
        string[] words = ["--default-signal=HUP", ProgramFile.FullPath, .. GetWords(agent, ["-duration=10m", .. flags])];
        _process = Process.Start(new ProcessStartInfo("env", words) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        (_output, _error) = (_process.StandardOutput.ReadToEndAsync(), _process.StandardError.ReadToEndAsync());
    }

    public static Task<CommandResult> RunAsync(Agent agent, params string[] flags) =>
        CommandResult.Create(GetWords(agent, flags), deadline: s_deadline);

    /// <summary>Returns the report of a run that must succeed.</summary>
    public static async Task<JsonElement> MeasureAsync(Agent agent, params string[] flags)
    {
        CommandResult run = await RunAsync(agent, ["-format=json", .. flags]);
        Assert.True(run.Exit == 0, run.Out + run.Error);
        return JsonElement.Parse(run.Out);
    }

    /// <summary>Returns the error of a run that must not start.</summary>
    public static async Task<string> FailAsync(Agent agent, params string[] flags)
    {
        CommandResult run = await RunAsync(agent, flags);
        Assert.Equal((1, ""), (run.Exit, run.Out));
        return run.Error;
    }

    public static async Task AssertNoDataAsync(Agent agent, string query = "")
    {
        foreach (string path in (string[])["kv/?keys&", "catalog/nodes?", "catalog/services?", "session/list?"])
            Assert.DoesNotContain("bench-", (await agent.Api.Get($"/v1/{path}{query}")).Text);
    }

    /// <summary>Waits until a run of <c>-work=clients</c> has made its first change.</summary>
    public static Task WaitForChangeAsync(Agent agent) => Until.True(
        async () => (await agent.Api.Get("/v1/catalog/nodes")).Text.Contains("-node-0", StringComparison.Ordinal), "a change", s_deadline);

    public async Task<CommandResult> EndAsync(int signal)
    {
        Signal.Send(_process.Id, signal);
        await _process.WaitForExitAsync().WaitAsync(s_deadline);
        return new CommandResult(_process.ExitCode, await _output, await _error);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }

    private static string[] GetWords(Agent agent, string[] flags) =>
        ["bench", $"-http-addr={agent.HttpAddress}", "-connections=3", "-duration=200ms", "-grace=2m", .. flags];
}
