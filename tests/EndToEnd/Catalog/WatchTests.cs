using System.Diagnostics;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests watches from the configuration and the command line, and their handlers.</summary>
[Trait("Platform", "uses child processes")]
public sealed class WatchTests
{
    [Fact]
    public async Task Handlers_follow_the_data_and_a_reload_and_end_with_the_agent()
    {
        string folder = Leftovers.NewFolder("watch");
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$$"""
                {"watches":[
                    {"type":"key","key":"k","args":["sh","-c","echo $CONSUL_INDEX $(cat) >> {{{folder}}}/key"]},
                    {"type":"nodes","args":["sh","-c","sleep 300 & echo $! $$ >> {{{folder}}}/pids; yes"]}]}
                """,
            // Requests to the local agent must bypass this unreachable proxy.
            Environment = { ["HTTP_PROXY"] = "http://127.0.0.1:1" },
        });
        string[] Lines(string name) => File.Exists(Path.Combine(folder, name)) ? File.ReadAllLines(Path.Combine(folder, name)) : [];
        await Until.True(() => Lines("key") is [.., { } line] && line.EndsWith(" null", StringComparison.Ordinal), "the first call");
        await agent.Api.Put("/v1/kv/k", "x");
        ulong index = (await agent.Api.Get("/v1/kv/k")).Index;
        string expected = $$"""{{index}} {"Key":"k","CreateIndex":{{index}},"ModifyIndex":{{index}},"LockIndex":0,"Flags":0,"Value":"eA==","Session":""}""";
        await Until.True(() => Lines("key") is [.., { } line] && line == expected, "the call after a change");

        int calls = Lines("key").Length;
        Assert.Equal(0, (await agent.Run("reload")).Exit);
        await File.WriteAllTextAsync(agent.ConfigFile, """{"watches":[{"type":"zz","args":["true"]}]}""");
        Assert.Contains("Unsupported watch type: zz", (await agent.Run("reload")).Error);
        await agent.Api.Put("/v1/kv/k", "y");
        await Until.True(() => Lines("key")[^1].Contains("eQ==", StringComparison.Ordinal), "the rejected configuration changes nothing");
        // Neither reload ran the handler.
        Assert.Equal(calls + 1, Lines("key").Length);

        // The handler that never exits was not started a second time.
        string[] running = Assert.Single(Lines("pids")).Split(' ');
        agent.Send(Signal.Terminate);
        await agent.WaitForExit(TimeSpan.FromSeconds(10));
        await Until.True(() => !running.Any(static pid => Directory.Exists($"/proc/{pid}")), "the handler and its child end");
    }

    [Fact]
    public async Task Invalid_watch_keeps_the_agent_from_starting()
    {
        using Agent agent = Agent.Launch(new AgentOptions { Config = """{"watches":[{"type":"key","args":["true"]}]}""" });
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains("Must specify a single key to watch", agent.Output.Text);
    }

    [Fact]
    [Trait("LinuxOnly", "needs signals for child processes")]
    public async Task Command_gets_data_and_signals()
    {
        using Agent agent = await Agent.StartAsync();
        Assert.Equal(new CommandResult(0, "null\n", ""), await CommandResult.Create(
            ["watch", "-type=key", "-key=k"], new() { ["CONSUL_HTTP_ADDR"] = agent.HttpAddress, ["HTTP_PROXY"] = "http://127.0.0.1:1" }));
        const string Script = "trap 'kill $!; echo bye; exit 3' TERM; cat; sleep 300 & wait";
        var start = new ProcessStartInfo(ProgramFile.FullPath, ["watch", $"-http-addr={agent.HttpAddress}", "-type=key", "-key=k", Script])
        {
            RedirectStandardOutput = true,
        };
        using Process watch = Process.Start(start)!;
        Assert.Equal("null", await watch.StandardOutput.ReadLineAsync().WaitAsync(Until.Deadline));
        Signal.Send(watch.Id, Signal.Terminate);
        Assert.Equal("bye", await watch.StandardOutput.ReadLineAsync().WaitAsync(Until.Deadline));
        await watch.WaitForExitAsync().WaitAsync(Until.Deadline);
        Assert.Equal(0, watch.ExitCode);
    }
}
