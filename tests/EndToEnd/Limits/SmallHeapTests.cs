using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>An agent with little memory survives more watches and large writes than fit into its heap.</summary>
public sealed class SmallHeapTests
{
    private const int HeapMiB = 64, WatchesMax = 2184;

    [Fact]
    public async Task Leaked_watches_are_rejected_while_other_requests_succeed()
    {
        using Agent agent = await StartAsync();
        List<Socket> leaked = [];
        try
        {
            for (int i = 0; i <= WatchesMax; i++)
            {
                leaked.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
                await leaked[i].ConnectAsync("127.0.0.1", agent.HttpPort);
                await leaked[i].SendAsync(Encoding.ASCII.GetBytes($"GET /v1/health/service/s{i}?index=9999 HTTP/1.1\r\nHost: x\r\n\r\n"));
            }

            await Until.True(() => agent.Output.Contains($"limit={WatchesMax}"), "the warning about the first rejection");
            OverloadTableTests.AssertRow("Close unused watches", await agent.Api.Get("/v1/kv/a?index=1&wait=1s"));
            (await agent.Api.Put("/v1/kv/a", "1")).Expect(200);
        }
        finally
        {
            leaked.ForEach(static socket => socket.Dispose());
        }

        await Until.True(async () => (await agent.Api.Get("/v1/kv/a?index=1")).Status == 200, "a blocking query");
    }

    [Fact]
    public async Task Concurrent_large_writes_wait_for_memory()
    {
        using Agent agent = await StartAsync();
        byte[] value = new byte[500_000];

        AgentResponse[] responses = await Task.WhenAll(Enumerable.Range(0, 100).Select(i => agent.Api.Put($"/v1/kv/a?flags={i}", value)));

        Assert.All(responses, static response => response.Expect(200));
    }

    /// <summary>The share of 48 MiB holds 31,457 IDs. Those of the writes in flight come on top.</summary>
    [Fact]
    public async Task Burst_of_writes_leaves_no_more_ids_than_fit()
    {
        using Agent server = await Agent.StartRegisteredAsync(new AgentOptions
        {
            Environment = HeapLimit.Variables(48),
            Flags = ["""-hcl=telemetry { prometheus_retention_time = "1h" }"""],
        });
        using var clients = new Cluster();
        Agent client = await clients.JoinedClientAsync("c1", server);

        await WriteAsync(server, 30_000);
        await WriteAsync(client, 5000);
        await WriteAsync(server, 3000);

        string gauge = (await server.Api.Get("/v1/agent/metrics?format=prometheus")).Text.Split('\n')
            .Single(static line => line.StartsWith("consul_", StringComparison.Ordinal) && line.Contains("write_results_automatic"));
        Assert.InRange(double.Parse(gauge.Split(' ')[^1], CultureInfo.InvariantCulture), 1, 32_000);

        static Task WriteAsync(Agent agent, int count) => Parallel.ForAsync(
            0, count, new ParallelOptions { MaxDegreeOfParallelism = 64 },
            async (n, _) => (await agent.Api.Put($"/v1/kv/{n % 100}", $"{count} {n}")).Expect(200));
    }

    private static Task<Agent> StartAsync() => Agent.StartAsync(new AgentOptions { Environment = HeapLimit.Variables(HeapMiB) });
}
