using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Both sides of the memory budget, at the Helm chart's limits: no agent aborts, and nothing within its share is refused.</summary>
[Trait("Suite", "Release")]
public sealed class ChartLimitTests : IDisposable
{
    private const string Token = ChartCluster.Token;
    private const int Services = 300, ServerWatches = 4000, ClientWatches = 1200;

    /// <summary>The files take 51 of the KV store's 56 MiB.</summary>
    private const int Files = 2600, FileBytes = 20_000;

    private readonly ChartCluster _cluster = new();

    private Api Api => _cluster.Client.Api;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Mixed_load_is_served(int seed)
    {
        var random = new Random(seed);
        await _cluster.StartAsync();
        await WriteFilesAsync(random, Files);
        for (int i = 0; i < Services; i++)
        {
            string service = $$$"""{"Node":"n{{{i % 20}}}","Address":"10.0.0.1","Service":{"Service":"app{{{i}}}","Port":80}}""";
            (await Api.Put($"/v1/catalog/register?{Token}", service)).Expect(200);
        }

        Func<Task>[] steps =
        [
            () => WriteFilesAsync(random, Files / 3),
            () => RunTransactionsAsync(random),
            () => WatchAsync(_cluster.Servers[random.Next(3)], ServerWatches, meanwhile: () => WriteFilesAsync(random, Files / 10)),
            () => WatchAsync(_cluster.Client, ClientWatches, meanwhile: ReadCachedAsync),
            ReadCachedAsync,
            async () => await RestartAsync(await _cluster.FindFollowerAsync(), meanwhile: () => RewriteLargeValueAsync(random)),
            async () => await RestartAsync(await _cluster.FindLeaderAsync(), meanwhile: static () => Task.CompletedTask),
        ];
        random.Shuffle(steps);
        foreach (Func<Task> step in steps)
        {
            await step();
            await _cluster.AssertNoAgentRanOutOfMemoryAsync();
        }
    }

    /// <summary>Each restart replays small writes while large ones arrive, so the garbage of either must make room for the other.</summary>
    [Fact]
    public async Task Follower_with_a_full_store_catches_up_on_large_values()
    {
        var random = new Random(4);
        await _cluster.StartAsync();
        await WriteFilesAsync(random, Files + (Files / 2));
        await RunTransactionsAsync(random);
        Agent follower = await _cluster.FindFollowerAsync();
        for (int restart = 0; restart < 6; restart++)
        {
            await RestartAsync(follower, meanwhile: () => RewriteLargeValueAsync(random));
            await _cluster.AssertNoAgentRanOutOfMemoryAsync();
        }
    }

    [Fact]
    public async Task Follower_installs_a_snapshot_that_shares_nothing_with_its_full_store()
    {
        var random = new Random(3);
        await _cluster.StartAsync("-hcl=raft_trailing_logs = 10");
        await WriteFilesAsync(random, Files);
        Agent follower = await _cluster.FindFollowerAsync();
        (await follower.Api.Get($"/v1/snapshot?stale&{Token}")).Expect(200);

        await RestartAsync(follower, meanwhile: async () =>
        {
            await WriteFilesAsync(random, Files);
            (await (await _cluster.FindLeaderAsync()).Api.Get($"/v1/snapshot?{Token}")).Expect(200);
        });

        await Until.True(() => follower.Output.Text.Contains("installed remote snapshot", StringComparison.Ordinal), () => follower.Output.Text);
        await _cluster.AssertNoAgentRanOutOfMemoryAsync();
    }

    private static byte[] CreateValue(Random random, int length)
    {
        byte[] value = new byte[length];
        random.NextBytes(value);
        return value;
    }

    private async Task WriteFilesAsync(Random random, int count)
    {
        int first = random.Next(Files);
        foreach (int[] batch in Enumerable.Range(first, count).Chunk(8))
        {
            AgentResponse[] responses =
                await Task.WhenAll(batch.Select(i => Api.Put($"/v1/kv/files/{i % Files}?{Token}", CreateValue(random, FileBytes))));
            Assert.All(responses, static response => response.Expect(200));
        }
    }

    private async Task RunTransactionsAsync(Random random)
    {
        for (int round = 0; round < 500; round++)
        {
            IEnumerable<string> operations = Enumerable.Range(0, 64).Select(_ => $$$"""
                {"KV":{"Verb":"{{{(random.Next(8) == 0 ? "delete" : "set")}}}","Key":"config/{{{random.Next(2000)}}}","Value":"eA=="}}
                """);
            (await Api.Put($"/v1/txn?{Token}", $"[{string.Join(',', operations)}]")).Expect(200);
        }
    }

    private async Task RewriteLargeValueAsync(Random random)
    {
        for (int i = 0; i < 200; i++) (await Api.Put($"/v1/kv/state?{Token}", CreateValue(random, 500_000))).Expect(200);
    }

    private async Task ReadCachedAsync()
    {
        for (int round = 0; round < 2; round++)
        {
            for (int i = 0; i < Services; i++)
            {
                AgentResponse response = (await Api.Get($"/v1/health/service/app{i}?cached&{Token}")).Expect(200);
                if (round > 0) Assert.Equal("HIT", response.Headers["X-Cache"]);
            }
        }
    }

    private async Task RestartAsync(Agent server, Func<Task> meanwhile)
    {
        await server.KillAsync();
        await meanwhile();
        await _cluster.CatchUpAsync(server);
    }

    /// <summary>Holds blocking queries during other load, and expects each to get the change that follows.</summary>
    private async Task WatchAsync(Agent agent, int count, Func<Task> meanwhile)
    {
        (await Api.Put($"/v1/kv/flag?{Token}", $"before {count}")).Expect(200);
        ulong index = (await Api.Get($"/v1/kv/flag?{Token}")).Index;
        byte[] request = Encoding.ASCII.GetBytes($"GET /v1/kv/flag?index={index}&wait=10m&{Token} HTTP/1.1\r\nHost: x\r\n\r\n");
        List<Socket> watches = [];
        try
        {
            while (watches.Count < count)
            {
                watches.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
                await watches[^1].ConnectAsync("127.0.0.1", agent.HttpPort);
                await watches[^1].SendAsync(request);
            }

            await meanwhile();
            (await Api.Put($"/v1/kv/flag?{Token}", $"after {count}")).Expect(200);
            using var deadline = new CancellationTokenSource(Until.Deadline);
            byte[] status = new byte[12];
            foreach (Socket watch in watches)
            {
                await using var stream = new NetworkStream(watch);
                await stream.ReadExactlyAsync(status, deadline.Token);
                Assert.Equal("HTTP/1.1 200", Encoding.ASCII.GetString(status));
            }
        }
        finally
        {
            watches.ForEach(static watch => watch.Dispose());
        }
    }
}
