using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A server can restart within the same memory limit that it ran in.</summary>
public sealed class StartMemoryTests
{
    private const int ValueBytes = 500 * 1024;
    private const int Values = 240;

    /// <summary>Slightly more than 1.5 times the total size of the values.</summary>
    private const int HeapMiB = 200;

    [Fact]
    public async Task Server_restarts_within_the_same_heap_limit()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = """{"raft_snapshot_interval":"1h","limits":{"kv_max_store_size":-1}}""",
            Environment = HeapLimit.Variables(HeapMiB),
        });
        await HeapLimit.AssertInEffectAsync(agent, HeapMiB);
        byte[] value = new byte[ValueBytes];
        for (int i = 0; i < Values; i++)
        {
            new Random(i).NextBytes(value);
            (await agent.Api.Put($"/v1/kv/large/{i}", value)).Expect(200);
        }

        // Restart from the log alone, then from a snapshot with the same log still on disk.
        await RestartAsync(agent);
        Exception? failure = await Record.ExceptionAsync(async () => (await agent.Api.Get("/v1/snapshot")).Expect(200));
        Assert.True(failure is null, $"{failure}\n{agent.Output.Text}");
        await RestartAsync(agent);
    }

    private static async Task RestartAsync(Agent agent)
    {
        await agent.KillAsync();
        await agent.RestartAsync();
        Assert.Equal(Values, (await agent.Api.Get("/v1/kv/large/?keys")).Expect(200).Json.GetArrayLength());
    }
}
