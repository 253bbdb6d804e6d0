using System.Net;
using System.Net.Sockets;
using Consul.Fast.Tests.Harness;
using static Consul.Fast.EndToEnd.Tests.BenchProcess;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary><c>bench</c> harms neither the data nor the connections of other programs.</summary>
public sealed class BenchSafetyTests
{
    [Fact]
    public async Task Run_that_could_displace_history_does_not_start()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        await Until.True(async () => (await agent.Api.Put("/v1/operator/kv-history/shop/", """{"MaxBytes":500000}""")).Status == 200, "a rule");

        Assert.Contains("Pass a -prefix that no rule covers", await FailAsync(agent, "-work=put", "-prefix=shop"));
        Assert.Contains("the history rule for \"shop/\"", await FailAsync(agent, "-value-size=500000", "-prefix=shop"));
        await MeasureAsync(agent, "-work=put", "-rate=10", "-prefix=/scratch area/");
        Assert.Equal(0, (await agent.Api.Get("/v1/kv-history/shop/?recurse")).Json.GetArrayLength());

        await MeasureAsync(agent, "-rate=10", "-prefix=shop");
        await MeasureAsync(agent, "-work=put", "-rate=10", "-prefix=shop", "-ignore-history");
        await AssertNoDataAsync(agent);
    }

    [Fact]
    [Trait("LinuxOnly", "needs the open file limit")]
    public async Task Run_that_would_exhaust_the_open_files_does_not_start()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        string[] words = ["--nofile=400", ProgramFile.FullPath, "bench", $"-http-addr={agent.HttpAddress}", "-work=dns", "-connections=400"];
        Assert.Contains("the open file limit is 400", (await CommandResult.Create(words, program: "prlimit")).Error);
    }

    [Fact]
    public async Task Run_that_would_exhaust_a_limit_does_not_start()
    {
        using Agent agent = await Agent.StartRegisteredAsync(new AgentOptions { Config = """{"limits":{"http_max_conns_per_client":50}}""" });

        Assert.EndsWith("http_max_conns_per_client, or lower -connections to 40\n", await FailAsync(agent, "-connections=41"));
        Assert.EndsWith("rpc_max_conns_per_client, or lower -connections to 90\n", await FailAsync(agent, "-work=clients", "-connections=91"));

        TcpClient[] others = [.. Enumerable.Range(0, 20).Select(static _ => new TcpClient())];
        try
        {
            foreach (TcpClient other in others)
            {
                await other.ConnectAsync(IPAddress.Loopback, agent.HttpPort);
                await other.GetStream().WriteAsync("GET /v1/kv/a?index=1000000 HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
            }

            Assert.Contains("the agent accepts no more from this host", await FailAsync(agent, "-connections=28"));
        }
        finally
        {
            foreach (TcpClient other in others) other.Dispose();
        }

        await AssertNoDataAsync(agent);
    }

    [Fact]
    public async Task Hangup_ends_a_run_and_removes_its_data()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        using var bench = new BenchProcess(agent, "-work=clients");
        await WaitForChangeAsync(agent);

        CommandResult run = await bench.EndAsync(Signal.Hangup);

        Assert.Equal((0, ""), (run.Exit, run.Error));
        await AssertNoDataAsync(agent);
    }

    [Fact]
    public async Task Cleanup_removes_only_what_a_killed_run_created()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        using var killed = new BenchProcess(agent, "-work=clients");
        await WaitForChangeAsync(agent);
        await killed.EndAsync(Signal.Kill);
        string name = (await ListKeysAsync())[0].Split('/')[0], marker = (await agent.Api.Get($"/v1/kv/{name}/run?raw")).Text;
        string[] keys = ["bench-000000000000/first", "bench-000000000000/run", $"{name}/notes", "bench-results"];
        foreach (string key in keys) (await agent.Api.Put($"/v1/kv/{key}", marker)).Expect(200);
        await RegisterAsync($"{name}-client-9", "{}");
        await RegisterAsync("db", $$"""{"bench-run":"{{name}}"}""");

        Assert.Equal(new CommandResult(0, $"Removed the data of {name}\n", ""), await RunAsync(agent, "-cleanup"));

        Assert.Equal(keys, await ListKeysAsync());
        Assert.Equal(
            [$"{name}-client-9", "db", agent.Name],
            (await agent.Api.Get("/v1/catalog/nodes")).Json.EnumerateArray().Select(static node => node.GetProperty("Node").GetString()));
        Assert.Equal("[]", (await agent.Api.Get("/v1/session/list")).Text);

        async Task<string[]> ListKeysAsync() => [.. (await agent.Api.Get("/v1/kv/?keys")).Json.EnumerateArray().Select(static key => $"{key}")];
        async Task RegisterAsync(string node, string meta) =>
            (await agent.Api.Put("/v1/catalog/register", $$"""{"Node":"{{node}}","Address":"127.0.0.1","NodeMeta":{{meta}} }""")).Expect(200);
    }

    /// <summary>The live run must write a heartbeat within ten real seconds.</summary>
    [Fact]
    [Trait("Suite", "Timed")]
    public async Task Cleanup_skips_a_live_run()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        using var live = new BenchProcess(agent, "-work=clients", "-prefix=scratch");
        await WaitForChangeAsync(agent);

        Assert.EndsWith(", which is still running\n", (await RunAsync(agent, "-cleanup", "-prefix=scratch")).Out);

        Assert.Equal(0, (await live.EndAsync(Signal.Terminate)).Exit);
    }
}
