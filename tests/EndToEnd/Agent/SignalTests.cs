using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests agent shutdown and reload.</summary>
[StartsFirst]
[Trait("Platform", "uses signals")]
public sealed class SignalTests
{
    [Theory]
    [InlineData(Signal.Terminate)]
    [InlineData(Signal.Interrupt)]
    public async Task Server_exits_immediately_by_default(int signal)
    {
        using Agent agent = await Agent.StartAsync();
        agent.Send(signal);
        Assert.Equal(1, await agent.WaitForExit(TimeSpan.FromSeconds(5)));
        await Until.True(() => agent.Output.Contains("Exit code: code=1"), "the last log line");
        Assert.True(agent.Output.Contains("Graceful shutdown disabled. Exiting"));
    }

    [Theory]
    [InlineData("NOTIFY_SOCKET=@absent", 0)]
    [InlineData("SYSTEMD_EXEC_PID=$$", 0)]
    [InlineData("SYSTEMD_EXEC_PID=1", 1)]
    public async Task Server_exits_with_success_only_as_a_systemd_service(string variable, int exitCode)
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Wrapper = ["sh", "-c", $"export {variable}; exec \"$@\"", "sh"] });
        agent.Send(Signal.Terminate);
        Assert.Equal(exitCode, await agent.WaitForExit());
    }

    [Theory]
    [InlineData(Signal.Terminate, """{"leave_on_terminate":true,"performance":{"leave_drain_time":"10ms"}}""")]
    [InlineData(Signal.Interrupt, """{"skip_leave_on_interrupt":false,"performance":{"leave_drain_time":"10ms"}}""")]
    public async Task Server_leaves_gracefully_when_configured(int signal, string config)
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = config });
        agent.Send(signal);
        Assert.Equal(0, await agent.WaitForExit(TimeSpan.FromSeconds(20)));
        await Until.True(() => agent.Output.Contains("Exit code: code=0"), "the last log line");
        Assert.True(agent.Output.Contains("Gracefully shutting down agent..."));
        Assert.True(agent.Output.Contains("Graceful exit completed"));
    }

    [Fact]
    public async Task Restart_signal_stops_an_agent_without_leaving()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"leave_on_terminate":true}""" });
        agent.Send(Signal.UserTwo);
        Assert.Equal(0, await agent.WaitForExit());
        await Until.True(() => agent.Output.Contains("Exit code: code=0"), "the last log line");
        Assert.False(agent.Output.Contains("Gracefully shutting down agent..."));
    }

    [Fact]
    public async Task Blocking_queries_return_and_do_not_delay_shutdown()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"telemetry":{"prometheus_retention_time":"60s"}}""" });
        await agent.Api.Put("/v1/kv/k", "1");
        ulong index = (await agent.Api.Get("/v1/kv/k")).Index;
        Task<AgentResponse>[] blocked = [.. Enumerable.Range(0, 50).Select(_ => agent.Api.Get($"/v1/kv/k?raw&index={index}&wait=5m"))];
        await Until.True(async () => await SnapshotTests.WaitingAsync(agent) >= blocked.Length, "the queries sleep");
        agent.Send(Signal.Terminate);
        await agent.WaitForExit(TimeSpan.FromSeconds(10));
        await Until.True(() => blocked.All(static task => task.IsCompleted), "the queries end");
        // The gauge also counts the server's few internal blocking queries, so that many test queries may have arrived too late.
        AgentResponse[] responses = await Task.WhenAll(blocked.Where(static task => task.IsCompletedSuccessfully));
        Assert.InRange(responses.Count(static response => response is { Status: 200, Text: "1" }), 40, 50);
    }

    [Fact]
    public async Task Hangup_reloads_services_of_the_configuration()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"service":{"name":"one"}}""" });
        await Until.True(async () => (await agent.Api.Get("/v1/catalog/service/one")).Json.GetArrayLength() == 1, "service one");
        await File.WriteAllTextAsync(agent.ConfigFile, """{"service":{"name":"two"}}""");
        agent.Send(Signal.Hangup);
        await Until.True(async () => (await agent.Api.Get("/v1/catalog/service/two")).Json.GetArrayLength() == 1, "service two");
        await Until.True(async () => (await agent.Api.Get("/v1/catalog/service/one")).Text == "[]", "service one gone");
    }

    [Fact]
    public async Task Hangup_with_an_invalid_configuration_changes_nothing()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"service":{"name":"one"}}""" });
        await Until.True(async () => (await agent.Api.Get("/v1/catalog/service/one")).Json.GetArrayLength() == 1, "service one");
        await File.WriteAllTextAsync(agent.ConfigFile, """{"service":""");
        agent.Send(Signal.Hangup);
        await Until.True(() => agent.Output.Contains("Reload config failed"), "the log line");
        Assert.Equal(1, (await agent.Api.Get("/v1/catalog/service/one")).Json.GetArrayLength());
    }

    /// <summary>Starts the agent with signals ignored, as nohup does and as a shell does for background jobs.</summary>
    private static readonly string[] Ignoring = ["sh", "-c", "trap '' HUP INT TERM; exec \"$@\"", "sh"];

    [Theory]
    [InlineData(Signal.Terminate)]
    [InlineData(Signal.Interrupt)]
    [Trait("LinuxOnly", "needs sigaction")]
    public async Task Signal_that_the_parent_ignores_ends_the_server(int signal)
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Wrapper = Ignoring });
        agent.Send(signal);
        Assert.Equal(1, await agent.WaitForExit(TimeSpan.FromSeconds(5)));
    }

    [Fact]
    [Trait("LinuxOnly", "needs sigaction")]
    public async Task Hangup_that_the_parent_ignores_reloads()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Wrapper = Ignoring, Config = """{"service":{"name":"one"}}""" });
        await File.WriteAllTextAsync(agent.ConfigFile, """{"service":{"name":"two"}}""");
        agent.Send(Signal.Hangup);
        await Until.True(async () => (await agent.Api.Get("/v1/catalog/service/two")).Json.GetArrayLength() == 1, "service two");
    }

    [Fact]
    public async Task Leave_command_ends_the_agent_with_success()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"performance":{"leave_drain_time":"10ms"}}""" });
        CommandResult leave = await agent.Run("leave");
        Assert.Equal(new CommandResult(0, "Graceful leave complete\n", ""), leave);
        Assert.Equal(0, await agent.WaitForExit());
    }

    [Fact]
    public async Task Pid_file_lives_as_long_as_the_agent()
    {
        string file = Path.Combine(Leftovers.NewFolder("pid"), "agent.pid");
        // After a crash, an unrelated process may have the ID in the file.
        File.WriteAllText(file, $"{Environment.ProcessId}");
        using Agent agent = await Agent.StartAsync(new AgentOptions { Flags = [$"-pid-file={file}"] });
        await Until.True(() => agent.Output.Contains("agent running!"), "the end of the start");
        CommandResult second = await agent.Run(
            "agent", "-server", "-bind=127.0.0.1", $"-server-port={agent.ServerPort}", $"-data-dir={agent.DataDir}", $"-pid-file={file}");
        Assert.Contains("Error starting agent", second.Out);
        Assert.Equal(agent.ProcessId.ToString(), File.ReadAllText(file).Trim());
        agent.Send(Signal.Terminate);
        await agent.WaitForExit();
        Assert.False(File.Exists(file));
    }
}
