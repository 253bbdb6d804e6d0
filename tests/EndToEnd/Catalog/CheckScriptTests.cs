using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests script checks as child processes of the agent.</summary>
[Trait("Platform", "uses child processes")]
public sealed class CheckScriptTests
{
    /// <summary>Starts the agent with SIGCHLD ignored, as some supervisors do.</summary>
    private static readonly string[] Ignoring = ["env", "--ignore-signal=CHLD"];

    [Fact]
    [Trait("LinuxOnly", "needs sigaction")]
    public async Task Exit_codes_are_honored_when_the_parent_ignores_SIGCHLD()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Wrapper = Ignoring,
            Config = """
                {"enable_local_script_checks":true,"checks":[
                    {"id":"good","name":"good","args":["true"],"interval":"1s"},
                    {"id":"fair","name":"fair","args":["sh","-c","exit 1"],"interval":"1s"}]}
                """,
        });
        await Until.True(async () => await Status(agent, "good") == "passing", "exit code 0 is passing");
        await Until.True(async () => await Status(agent, "fair") == "warning", "exit code 1 is a warning");
    }

    [Fact]
    public async Task Running_script_ends_with_the_agent()
    {
        string mark = Path.Combine(Leftovers.NewFolder("script"), "pids");
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$$"""
                {"enable_local_script_checks":true,"check":{"name":"long","interval":"1s","timeout":"5m",
                    "args":["sh","-c","sleep 300 & echo $! $$ > {{{mark}}}.new; mv {{{mark}}}.new {{{mark}}}; wait"]}}
                """,
        });
        await Until.True(() => File.Exists(mark), "the script runs");
        string[] running = File.ReadAllText(mark).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        Assert.All(running, static pid => Assert.True(IsRunning(pid)));
        agent.Send(Signal.Terminate);
        await agent.WaitForExit();
        await Until.True(() => !running.Any(IsRunning), "the script and its child end");
    }

    private static async Task<string?> Status(Agent agent, string check) =>
        (await agent.Api.Get("/v1/agent/checks")).Json.GetProperty(check).GetProperty("Status").GetString();

    /// <summary>Treats a zombie, which its new parent has not reaped yet, as not running.</summary>
    private static bool IsRunning(string pid)
    {
        try
        {
            return !File.ReadAllText($"/proc/{pid}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
