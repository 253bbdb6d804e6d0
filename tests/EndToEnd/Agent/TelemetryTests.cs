using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A hung log or metrics sink must not block the agent.</summary>
public sealed class TelemetryTests
{
    /// <summary>The capacity of a pipe buffer.</summary>
    private const int PipeSize = 64 * 1024;

    [Fact]
    public async Task Unread_output_blocks_neither_requests_nor_shutdown()
    {
        string pipe = Path.Combine(Leftovers.NewFolder("pipe"), "output");
        using (Process make = Process.Start("mkfifo", pipe)) await make.WaitForExitAsync();
        using var full = new FileStream(pipe, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0);
        full.Write(new byte[PipeSize]);
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Wrapper = ["sh", "-c", "exec \"$@\" > \"$0\" 2>&1", pipe],
            Flags = ["-log-level=trace"],
        });
        agent.Send(Signal.UserOne);
        for (int i = 0; i < 100; i++) (await agent.Api.Put("/v1/kv/a", "1")).Expect(200);
        agent.Send(Signal.Terminate);
        Assert.Equal(1, await agent.WaitForExit(TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public async Task Metrics_server_that_never_accepts_does_not_delay_shutdown()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start(backlog: 0);
        using Socket waiting = await FillAsync((IPEndPoint)server.LocalEndpoint);
        string telemetry = $$"""{"statsite_address":"{{server.LocalEndpoint}}"}""";
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = $$"""{"telemetry":{{telemetry}}} """ });
        (await agent.Api.Put("/v1/kv/a", "1")).Expect(200);
        agent.Send(Signal.Terminate);
        Assert.Equal(1, await agent.WaitForExit(TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public async Task Prometheus_sees_every_metric_once_and_described_from_the_start()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = """{"telemetry":{"prometheus_retention_time":"1m","disable_hostname":true}}""",
        });
        (await agent.Api.Put("/v1/kv/a", "1")).Expect(200);
        string[] lines = (await agent.Api.Get("/v1/agent/metrics?format=prometheus")).Expect(200).Text.Split('\n');
        Assert.Equal(lines.Length, lines.Distinct().Count());
        string[] names =
            [.. lines.Where(static line => line.StartsWith("# HELP ", StringComparison.Ordinal)).Select(static line => line.Split(' ')[2])];
        Assert.Equal(names.Length, names.Distinct().Count());
        // Pre-1.9 metric names are derived from request paths and have no help text.
        string[] plain = [.. names.Where(name => lines.Contains($"# HELP {name} {name}"))];
        Assert.All(plain, static name => Assert.StartsWith("consul_http_", name));
        string[] expected =
            ["consul_raft_state_leader", "consul_rpc_queries_blocking", "consul_raft_leader_lastContact_count", "process_open_fds"];
        Assert.All(expected, name => Assert.Contains(lines, line => line.StartsWith(name + " ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Gossip_pools_emit_metrics()
    {
        const string Config = """{"telemetry":{"prometheus_retention_time":"1m","disable_hostname":true}}""";
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = Config });
        using var clients = new Cluster();
        await clients.JoinedClientAsync("n2", agent);
        await Until.True(
            async () =>
            {
                string text = (await agent.Api.Get("/v1/agent/metrics?format=prometheus")).Expect(200).Text;
                return Value("consul_memberlist_udp_sent") > 0 && Value("consul_memberlist_udp_received") > 0
                    && Value("consul_serf_queue_Event_count") > 0 && Value("consul_serf_member_join") > 1;

                double Value(string name) => text.Split('\n').Where(line => line.StartsWith(name + " ", StringComparison.Ordinal))
                    .Select(static line => double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture)).Single();
            },
            "the figures of the pool");
    }

    /// <summary>Fills the listener's only backlog slot, so that later connection attempts hang.</summary>
    private static async Task<Socket> FillAsync(IPEndPoint listener)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener);
        return socket;
    }
}
