using System.Net;
using System.Net.Sockets;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests <c>consul-fast demo</c>. The README and the tutorial cover its default counts and ports.</summary>
[Trait("Platform", "uses child processes and signals")]
public sealed class DemoClusterTests
{
    [Fact]
    public async Task Datacenters_are_federated_and_ignore_the_settings_of_a_real_agent()
    {
        using var real = new TcpListener(IPAddress.Loopback, 0);
        real.Start();
        string address = real.LocalEndpoint.ToString()!, realData = Leftovers.NewFolder("real");
        using var demo = new RunningDemo(datacenters: 2, clients: 1, environment: new()
        {
            ["CONSUL_HTTP_ADDR"] = address,
            ["HTTP_PROXY"] = $"http://{address}",
            ["CONSUL_FAST_RETRY_JOIN"] = address,
            ["CONSUL_FAST_DATA_DIR"] = realData,
            ["CONSUL_FAST_PID_FILE"] = Path.Combine(realData, "agent.pid"),
            ["CONSUL_FAST_IMAGE"] = "standard",
            ["CONSUL_LOCAL_CONFIG"] = $$"""{"retry_join":["{{address}}"]}""",
        });
        await demo.UntilReadyAsync();

        Assert.Contains("\"192.0.2.11\"", (await demo.Api.Get("/v1/catalog/service/cache")).Text);
        Assert.Contains("\"192.0.2.21\"", (await demo.Api.Get("/v1/catalog/service/cache?dc=dc2")).Text);
        Assert.Contains("dc2-client-1", (await demo.Api.Get("/v1/catalog/nodes?dc=dc2")).Text);
        Assert.Equal(2, (await DnsClient.QueryAsync(demo.BasePort + 1, "api.service.dc2.consul", "A")).Answers.Length);
        await Until.True(
            async () => (await DnsClient.QueryAsync(demo.BasePort + 1, "api.service.global.consul", "A")).Answers.Length == 4, "the group");
        (await demo.Api.Get("/ui/")).Expect(200);
        await Until.True(async () => (await demo.Api.Get("/v1/connect/intentions?dc=dc2")).Json.GetArrayLength() == 6, "the intentions");
        await Until.True(
            async () => (await demo.Api.Get("/v1/health/checks/managed-db?dc=dc2")).Text.Contains("Success", StringComparison.Ordinal), "the external check");
        Assert.Equal("Killed dc2-server-1", await demo.RunAsync("kill", "dc2-leader"));
        Assert.Contains("unset CONSUL_HTTP_ADDR", demo.Output.Text);
        Assert.False(real.Pending());
        Assert.Empty(Directory.GetFileSystemEntries(realData));
    }

    [Fact]
    public async Task Killed_leaders_are_reported_and_starting_one_restores_the_quorum()
    {
        using var demo = new RunningDemo(servers: 3, clients: 1);
        await demo.UntilReadyAsync();

        string first = (await demo.RunAsync("kill", "leader")).Split(' ')[1];
        await demo.UntilPrintedAsync($"{first} was killed.*dc1 has elected");
        await demo.UntilPrintedAsync($"gossip reports {first} as failed");
        string second = (await demo.RunAsync("kill", "leader")).Split(' ')[1];
        await demo.UntilPrintedAsync("dc1 has no leader(?!.*has elected)");
        Assert.Equal($"Started {first}", await demo.RunAsync("start", first));

        await Until.True(async () => (await demo.Api.Get("/v1/kv/config/api/timeout?raw")).Text == "5s", "a read", RunningDemo.Deadline);
        Assert.Matches($"{second} +killed", await demo.RunAsync("status"));
    }

    [Fact]
    public async Task Stopped_and_crashed_agents_are_reported_and_rejoin()
    {
        using var demo = new RunningDemo(clients: 1);
        await demo.UntilReadyAsync();

        Assert.Equal("Stopped dc1-client-1", await demo.RunAsync("stop", "dc1-client-1"));
        await demo.UntilPrintedAsync("gossip reports dc1-client-1 as left");
        Signal.Send(Assert.Single(await demo.GetProcessIdsAsync()), Signal.Kill);
        await demo.UntilPrintedAsync(@"dc1-server-1 has exited \(.*dc1-server-1\.log");

        Assert.Equal("Started dc1-client-1\nStarted dc1-server-1", await demo.RunAsync("start"));
        await Until.True(async () => (await demo.Api.Get("/v1/kv/config/api/timeout?raw")).Text == "5s", "a read", RunningDemo.Deadline);
    }

    [Theory]
    [InlineData(Signal.Interrupt)]
    [InlineData(Signal.Terminate)]
    [InlineData(Signal.Hangup)]
    public async Task Signal_removes_all_processes_and_files(int signal)
    {
        using var demo = new RunningDemo();
        await demo.UntilReadyAsync();
        int agent = Assert.Single(await demo.GetProcessIdsAsync());

        Signal.Send(demo.Process.Id, signal);

        Assert.Equal(0, await demo.WaitForExitAsync());
        Assert.False(IsRunning(agent));
        Assert.Empty(Directory.GetDirectories(demo.Folder));
    }

    [Fact]
    public async Task Signal_during_the_start_removes_all_files()
    {
        using var demo = new RunningDemo(servers: 2);
        await demo.UntilPrintedAsync("Starting");

        Signal.Send(demo.Process.Id, Signal.Terminate);

        Assert.Equal(0, await demo.WaitForExitAsync());
        Assert.Empty(Directory.GetDirectories(demo.Folder));
    }

    [Fact]
    public async Task No_agent_outlives_a_killed_demo()
    {
        using var demo = new RunningDemo(clients: 1);
        await demo.UntilReadyAsync();
        int[] agents = await demo.GetProcessIdsAsync();
        Assert.Equal(2, agents.Count(IsRunning));

        Signal.Send(demo.Process.Id, Signal.Kill);

        await Until.True(() => !agents.Any(IsRunning), "the agents have exited");
        Assert.Contains("no demo is running", (await demo.TryAsync("status")).Error);
    }

    [Fact]
    [Trait("LinuxOnly", "needs sigaction")]
    public async Task Background_job_runs_and_reads_the_terminal_once_it_is_in_the_foreground()
    {
        using var demo = new RunningDemo(shell: "set -m; $DEMO & read line; fg");
        await demo.UntilReadyAsync();
        await demo.RunAsync("kill", "leader");
        await demo.UntilPrintedAsync("dc1 has no leader");

        await demo.Process.StandardInput.WriteAsync("\nhelp\nstart dc1-server-1\n");
        await demo.UntilPrintedAsync("expected status, kill NAME.*Started dc1-server-1");
        await demo.Process.StandardInput.WriteAsync("\x03");

        Assert.Equal(0, await demo.WaitForExitAsync());
        Assert.Empty(Directory.GetDirectories(demo.Folder));
    }

    [Fact]
    public async Task Failed_instructions_name_their_cause()
    {
        using var demo = new RunningDemo();
        await demo.UntilReadyAsync();

        await AssertFailsAsync(demo.TryAsync("kill", "web"), "no agent \"web\"; it has dc1-server-1");
        await AssertFailsAsync(demo.TryAsync("start", "dc1-server-1"), "dc1-server-1 is already running");
        await demo.RunAsync("kill", "dc1-server-1");
        await AssertFailsAsync(demo.TryAsync("stop", "dc1-server-1"), "dc1-server-1 is not running");
        await AssertFailsAsync(demo.TryAsync("kill", "leader"), "dc1 has no leader");
        await File.AppendAllTextAsync(Path.Combine(Directory.GetDirectories(demo.Folder)[0], "dc1-server-1.hcl"), "colour = 1");
        await AssertFailsAsync(demo.TryAsync("start"), "invalid config key colour");
    }

    [Fact]
    public async Task Control_port_rejects_random_lines()
    {
        using var demo = new RunningDemo();
        await demo.UntilReadyAsync();
        var random = new Random(Samples.Seed);
        for (int i = 0; i < 50; i++)
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, demo.BasePort + 9);
            byte[] line = [.. Enumerable.Range(0, random.Next(600)).Select(_ => (byte)random.Next('\n' + 1, 256)), (byte)'\n'];
            await client.GetStream().WriteAsync(line);
            using var reply = new StreamReader(client.GetStream());
            Assert.StartsWith("consul-fast demo\nerror\nError: expected", await reply.ReadToEndAsync().WaitAsync(Until.Deadline));
        }
    }

    [Theory]
    [InlineData(0, "TCP", "dc1-client-1")]
    [InlineData(11, "UDP", "dc1-server-1")]
    [InlineData(9, "TCP", "the demo")]
    public async Task Taken_port_is_named_before_anything_starts(int offset, string protocol, string user)
    {
        int basePort = Ports.FreeRange(20);
        SocketType type = protocol == "TCP" ? SocketType.Stream : SocketType.Dgram;
        using var socket = new Socket(AddressFamily.InterNetwork, type, ProtocolType.Unspecified);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, basePort + offset));
        if (type == SocketType.Stream) socket.Listen();

        await AssertFailsAsync(
            CommandResult.Create(["demo", "-datacenters=1", "-servers=1", $"-base-port={basePort}"]),
            $"{user} needs {protocol} port {basePort + offset}, which is in use");
    }

    [Theory]
    [InlineData("-servers=0", "-servers must be between 1 and 7")]
    [InlineData("-base-port=65500", "-base-port must be between 1024 and 65456")]
    [InlineData("statsu", "did you mean demo status?")]
    [InlineData("kill", "Missing NAME")]
    public Task Invalid_argument_is_rejected(string argument, string error) =>
        AssertFailsAsync(CommandResult.Create(["demo", argument]), error);

    private static async Task AssertFailsAsync(Task<CommandResult> command, string error)
    {
        CommandResult result = await command;
        Assert.Contains(error, result.Error);
        Assert.Equal((1, ""), (result.Exit, result.Out));
    }

    private static bool IsRunning(int processId)
    {
        try
        {
            return !File.ReadAllText($"/proc/{processId}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
