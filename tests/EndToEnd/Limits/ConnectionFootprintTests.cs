using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>
/// A connection with a blocking query needs no more heap than <c>MemoryBudget</c> counts for it. Most of that memory is Kestrel's, so it
/// changes with the runtime.
/// </summary>
public sealed class ConnectionFootprintTests(ITestOutputHelper output) : IDisposable
{
    private const string Token = ChartCluster.Token;
    private const int Connections = 200;

    /// <summary>The agent's pools keep a varying number of free buffers, which moves a measurement by about half of this.</summary>
    private const double NoiseKiB = 256;

    private readonly ChartCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [NativeFact]
    public async Task Connection_with_a_watch_is_counted_in_full()
    {
        const string Measurable = """-hcl=enable_debug = true telemetry { prometheus_retention_time = "1h" disable_hostname = true }""";
        await _cluster.StartAsync(Measurable);
        Agent follower = await _cluster.FindFollowerAsync();
        Agent client = await _cluster.AddClientAsync("c2", ChartCluster.ClientHeapMiB, Measurable);

        await AssertWithinAsync(follower, ApiProtocol.Http2, countedKiB: 45);
        await AssertWithinAsync(follower, ApiProtocol.Https, countedKiB: 19);
        await AssertWithinAsync(follower, ApiProtocol.Http, countedKiB: 15);
        await AssertWithinAsync(client, ApiProtocol.Http2, countedKiB: 49);
        await AssertWithinAsync(client, ApiProtocol.Https, countedKiB: 29);
        await AssertWithinAsync(client, ApiProtocol.Http, countedKiB: 20);
    }

    private static async Task<double> ReadMetricAsync(Agent agent, string name) =>
        (await agent.Api.Get($"/v1/agent/metrics?format=prometheus&{Token}")).Expect(200).Text.Split('\n')
            .Where(line => line.StartsWith(name + " ", StringComparison.Ordinal))
            .Sum(line => double.Parse(line[name.Length..], CultureInfo.InvariantCulture));

    private static async Task<double> ReadLiveBytesAsync(Agent agent)
    {
        (await agent.Api.Get($"/debug/pprof/heap?gc=1&{Token}")).Expect(200);
        return await ReadMetricAsync(agent, "go_memstats_heap_alloc_bytes");
    }

    /// <summary>Measures a second group of connections, because the first also fills the agent's pools.</summary>
    private async Task AssertWithinAsync(Agent agent, ApiProtocol protocol, int countedKiB)
    {
        const string Flag = $"/v1/kv/flag?{Token}";
        (await agent.Api.Put(Flag, "before")).Expect(200);
        ulong index = (await agent.Api.Get(Flag)).Index;
        double earlier = await CountQueriesAsync(), before = 0, after = 0;

        await WatchAsync(total: Connections, async () =>
        {
            before = await ReadLiveBytesAsync(agent);
            await WatchAsync(total: 2 * Connections, async () =>
            {
                after = await ReadLiveBytesAsync(agent);
                (await agent.Api.Put(Flag, "after")).Expect(200);
            });
        });

        double usedKiB = (after - before) / Connections / 1024;
        output.WriteLine($"{agent.Name}, {protocol}: {usedKiB:F1} KiB");
        Assert.InRange(usedKiB, 0, countedKiB + (NoiseKiB / Connections));

        async Task WatchAsync(int total, Func<Task> meanwhile) => Assert.All(
            await _cluster.RunProgramsAsync(agent, protocol, Connections, QueryAsync, async () =>
            {
                await Until.True(async () => await CountQueriesAsync() >= earlier + total, "the blocking queries");
                await meanwhile();
            }),
            static response => response.Expect(200));

        async Task<AgentResponse> QueryAsync(Api program)
        {
            // A chunked body passes an HTTP/1 connection to Kestrel, which needs more memory than the fast path.
            if (protocol != ApiProtocol.Http2) (await program.Send(HttpMethod.Get, "/v1/status/leader", JsonContent.Create(0))).Expect(200);
            return await program.Get($"{Flag}&index={index}&wait=10m");
        }
    }

    private async Task<double> CountQueriesAsync() =>
        (await Task.WhenAll(_cluster.Servers.Select(static server => ReadMetricAsync(server, "consul_rpc_query")))).Sum();
}
