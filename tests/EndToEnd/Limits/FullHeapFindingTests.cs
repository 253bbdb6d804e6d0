using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary><c>doctor</c> and the log name a heap that is nearly full.</summary>
public sealed class FullHeapFindingTests
{
    private const int ValueBytes = 256 * 1024, HeapMiB = 512;

    /// <summary>The values take 82% of the heap.</summary>
    private const int Values = 1680;

    [Fact]
    public async Task Nearly_full_heap_is_named()
    {
        const string Finding = "the heap of n1 is nearly full";
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = """{"raft_snapshot_interval":"1h","limits":{"kv_max_store_size":-1}}""",
            Environment = HeapLimit.Variables(HeapMiB),
        });
        await HeapLimit.AssertInEffectAsync(agent, HeapMiB);
        byte[] value = new byte[ValueBytes];
        for (int i = 0; i < Values; i++) (await agent.Api.Put($"/v1/kv/large/{i}", value)).Expect(200);

        int flags = 0;
        // Only a full GC measures the live heap, and the garbage of these writes causes one.
        await Until.True(
            async () => (await agent.Api.Put($"/v1/kv/large/0?flags={++flags}", value)).Status == 200 && agent.Output.Contains(Finding),
            "the log line");

        CommandResult result = await agent.Run("doctor", "-only=performance");
        Assert.Contains($"WARNING   performance: {Finding}", result.Out, StringComparison.Ordinal);
    }
}
