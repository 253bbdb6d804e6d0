using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A job that adds keys without end, against a server with a small heap and the default size limit.</summary>
public sealed class KvStoreLimitTests
{
    private const int HeapMiB = 192;

    [Theory]
    [InlineData(20_000, 16)]
    [InlineData(20, 128)]
    public async Task Full_server_can_snapshot_restore_restart_and_delete_the_keys(int valueLength, int keysPerWrite)
    {
        using Agent server = await Agent.StartRegisteredAsync(new AgentOptions { Environment = HeapLimit.Variables(HeapMiB) });
        await HeapLimit.AssertInEffectAsync(server, HeapMiB);
        string value = Convert.ToBase64String(new byte[valueLength]);
        AgentResponse response;
        int writes = 0;
        while ((response = await WriteAsync(writes)).Status == 200) writes++;
        Assert.StartsWith("KV store is full: the write would grow it beyond 48 MiB", response.Expect(507).Text, StringComparison.Ordinal);
        Assert.StartsWith("CRITICAL  kv: the KV store has 4", (await server.Run("doctor", "-only=kv")).Out, StringComparison.Ordinal);

        byte[] snapshot = (await server.Api.Get("/v1/snapshot")).Expect(200).Body;
        (await server.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        await server.KillAsync();
        await server.RestartAsync();

        (await WriteAsync(writes)).Expect(507);
        (await server.Api.Delete("/v1/kv/job/?recurse")).Expect(200);
        (await WriteAsync(writes)).Expect(200);

        Task<AgentResponse> WriteAsync(int number) => server.Api.Put("/v1/txn", $"[{string.Join(',', Enumerable.Range(0, keysPerWrite)
            .Select(n => $$$"""{"KV":{"Verb":"set","Key":"job/{{{number}}}/{{{n}}}","Value":"{{{value}}}"}}"""))}]");
    }
}
