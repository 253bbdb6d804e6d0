using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Both sides of the memory budget, at the Helm chart's limits: no agent aborts, and nothing within its share is refused.</summary>
[Trait("Suite", "Release")]
public sealed class ChartLimitTests : IDisposable
{
    private const string Token = ChartCluster.Token;
    private const int Services = 300, LargeKeyBytes = 60_000;

    /// <summary>The files take 51 of the KV store's 56 MiB.</summary>
    private const int Files = 2600, FileBytes = 20_000;

    private readonly ChartCluster _cluster = new();

    private Api Api => _cluster.Client.Api;

    public void Dispose() => _cluster.Dispose();

    /// <summary>Three consecutive seeds run each load over each protocol.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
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

        ApiProtocol PickProtocol(int load) => (ApiProtocol)((seed + load) % 3);
        Agent PickServer() => _cluster.Servers[random.Next(3)];
        Func<Task>[] background =
        [
            () => WriteFilesAsync(random, Files / 10),
            () => WriteTogetherAsync(_cluster.Client, ApiProtocol.Http, random),
            ExportAsync,
        ];
        Task RunBackgroundAsync() => background[random.Next(background.Length)]();
        Func<Task>[] steps =
        [
            () => WriteFilesAsync(random, Files / 3),
            () => RunTransactionsAsync(random),
            () => WatchServerAsync(PickServer(), PickProtocol(0), meanwhile: RunBackgroundAsync),
            () => WatchClientAsync(PickProtocol(1), meanwhile: ReadCachedAsync),
            () => WriteTogetherAsync(PickServer(), PickProtocol(2), random),
            () => WriteTogetherAsync(_cluster.Client, PickProtocol(0), random),
            () => LeaveConnectionsIdleAsync(PickServer(), PickProtocol(1), meanwhile: RunBackgroundAsync),
            ExportAsync,
            () => WatchAsync(_cluster.Client, PickProtocol(2), 800, servedMin: 800, static () => Task.CompletedTask, LargeKeyBytes),
            () => WatchThroughLargeClientAsync(meanwhile: ExportAsync),
            ReadCachedAsync,
            async () => await RestartAsync(await _cluster.FindFollowerAsync(), meanwhile: () => RewriteLargeValueAsync(random)),
            async () => await RestartAsync(await _cluster.FindLeaderAsync(), meanwhile: static () => Task.CompletedTask),
        ];
        random.Shuffle(steps);
        foreach (Func<Task> step in steps)
        {
            await _cluster.RunWithLogsAsync(step);
            await _cluster.AssertNoAgentRanOutOfMemoryAsync();
        }
    }

    [Theory]
    [InlineData("false", 2000)]
    [InlineData("true", 950)]
    public async Task Server_with_a_small_store_serves_watchers_with_their_own_http2_connections(string needsCertificate, int servedMin)
    {
        await _cluster.StartAsync($"-hcl=verify_incoming = {needsCertificate} verify_incoming_rpc = true");

        await WatchAsync(await _cluster.FindLeaderAsync(), ApiProtocol.Http2, 3000, servedMin, static () => Task.CompletedTask);

        await _cluster.AssertNoAgentRanOutOfMemoryAsync();
    }

    [Fact]
    public async Task Store_fills_beside_watchers_that_have_taken_its_memory()
    {
        await _cluster.StartAsync("-hcl=verify_incoming = false verify_incoming_rpc = true");

        await WatchAsync(await _cluster.FindFollowerAsync(), ApiProtocol.Http2, 3000, servedMin: 1100, async () =>
        {
            await WriteFilesAsync(new Random(5), 2 * Files);
            await ExportAsync();
        }, LargeKeyBytes);

        await _cluster.AssertNoAgentRanOutOfMemoryAsync();
    }

    /// <summary>The replayed log leaves the follower's heap committed to small objects, although most of them are garbage.</summary>
    [Fact]
    public async Task Restarted_follower_with_a_full_store_relays_a_listing_of_20_MiB()
    {
        var random = new Random(6);
        await _cluster.StartAsync();
        await WriteFilesAsync(random, Files);
        Agent follower = await _cluster.FindFollowerAsync();
        for (int restart = 0; restart < 3; restart++)
        {
            await RestartAsync(follower, meanwhile: () => WriteFilesAsync(random, Files / 2));

            Assert.Equal(1111, (await follower.Api.Get($"/v1/kv/files/1?recurse&{Token}")).Expect(200).Json.GetArrayLength());
            await _cluster.AssertNoAgentRanOutOfMemoryAsync();
        }
    }

    [Fact]
    public async Task Idle_https_connections_fit_a_container_of_48_MiB()
    {
        await _cluster.StartAsync();
        Agent client = await _cluster.AddClientAsync("c2", heapMiB: 36);

        foreach (ApiProtocol protocol in (ApiProtocol[])[ApiProtocol.Https, ApiProtocol.Http2])
            await LeaveConnectionsIdleAsync(client, protocol, static () => Task.CompletedTask);

        await _cluster.AssertNoAgentRanOutOfMemoryAsync();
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

    /// <summary>More programs connect than fit beside a full store, unless the fast path serves them without TLS.</summary>
    private Task WatchServerAsync(Agent server, ApiProtocol protocol, Func<Task> meanwhile) => protocol switch
    {
        ApiProtocol.Http => WatchAsync(server, protocol, 4000, servedMin: ProgramFile.IsPortable ? 3400 : 4000, meanwhile),
        _ => WatchAsync(server, protocol, 2500, servedMin: 900, meanwhile),
    };

    private Task WatchClientAsync(ApiProtocol protocol, Func<Task> meanwhile) =>
        WatchAsync(_cluster.Client, protocol, 1200, servedMin: protocol == ApiProtocol.Http ? 1200 : 800, meanwhile);

    /// <summary>Holds blocking queries during other load, and expects each to get the change that follows, or status 429.</summary>
    private async Task WatchAsync(Agent agent, ApiProtocol protocol, int count, int servedMin, Func<Task> meanwhile, int valueBytes = 10)
    {
        const string Flag = $"/v1/kv/flag?{Token}";
        (await Api.Put(Flag, "before")).Expect(200);
        ulong index = (await Api.Get(Flag)).Index;
        string value = new('x', valueBytes);

        AgentResponse?[] responses = await _cluster.RunProgramsAsync(agent, protocol, count, WaitAsync, async () =>
        {
            await meanwhile();
            (await Api.Put(Flag, value)).Expect(200);
        });

        AgentResponse[] served = [.. responses.OfType<AgentResponse>().Where(static response => response.Status != 429)];
        Assert.All(served, response => Assert.Equal(value, response.Expect(200).Text));
        int closed = responses.Count(static response => response is null);
        Assert.True(served.Length >= servedMin, $"{served.Length} were served, and {closed} were closed:\n{agent.Output.Text}");

        async Task<AgentResponse?> WaitAsync(Api program)
        {
            try
            {
                return await program.Get($"{Flag}&raw&index={index}&wait=10m");
            }
            catch (HttpRequestException) when (protocol == ApiProtocol.Http2)
            {
                // The agent has closed an excess connection.
                return null;
            }
        }
    }

    /// <summary>The servers send every reply, unless the client agent shares equal queries.</summary>
    private async Task WatchThroughLargeClientAsync(Func<Task> meanwhile) => await WatchAsync(
        await _cluster.AddClientAsync("c2", heapMiB: 1024), ApiProtocol.Http, 2000, servedMin: 2000, meanwhile, LargeKeyBytes);

    /// <summary>Sends the request of <c>kv export</c>, which may fail alone.</summary>
    private async Task ExportAsync()
    {
        AgentResponse response = await Api.Get($"/v1/kv/?recurse&{Token}");
        if (response.Status != 200) Assert.Contains("smaller prefixes", response.Text, StringComparison.Ordinal);
    }

    private async Task WriteTogetherAsync(Agent agent, ApiProtocol protocol, Random random)
    {
        byte[] value = CreateValue(random, 500_000);
        var allConnected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        AgentResponse[] responses = await _cluster.RunProgramsAsync(agent, protocol, 100, WriteAsync, () => Task.Run(allConnected.SetResult));

        Assert.All(responses, static response => response.Expect(200));

        async Task<AgentResponse> WriteAsync(Api program)
        {
            await allConnected.Task;
            return await program.Put($"/v1/kv/state?{Token}", value);
        }
    }

    /// <summary>Each program expects a response to its first request, and then leaves its connection open.</summary>
    private async Task LeaveConnectionsIdleAsync(Agent agent, ApiProtocol protocol, Func<Task> meanwhile) =>
        await _cluster.RunProgramsAsync(agent, protocol, 1500, Task.FromResult, meanwhile);
}
