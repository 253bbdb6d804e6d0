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
        Assert.StartsWith("KV store is full: the write would grow it beyond 72 MiB", response.Expect(507).Text, StringComparison.Ordinal);
        Assert.StartsWith("CRITICAL  kv: the KV store has 7", (await server.Run("doctor", "-only=kv")).Out, StringComparison.Ordinal);

        byte[] snapshot = (await server.Api.Get("/v1/snapshot")).Expect(200).Body;
        (await server.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        await server.KillAsync();
        await server.RestartAsync();

        (await WriteAsync(writes)).Expect(507);
        if (valueLength < 1000) await AssertHistoryCannotTakeTheKeysAsync(server);
        (await server.Api.Delete("/v1/kv/job/?recurse")).Expect(200);
        (await WriteAsync(writes)).Expect(200);

        Task<AgentResponse> WriteAsync(int number) => server.Api.Put("/v1/txn", $"[{string.Join(',', Enumerable.Range(0, keysPerWrite)
            .Select(n => $$$"""{"KV":{"Verb":"set","Key":"job/{{{number}}}/{{{n}}}","Value":"{{{value}}}"}}"""))}]");
    }

    [Fact]
    public async Task Small_server_deletes_a_full_store_of_tiny_keys_after_a_restore()
    {
        using Agent server = await Agent.StartRegisteredAsync(new AgentOptions { Environment = HeapLimit.Variables(75) });
        int written = 0;
        AgentResponse response;
        while ((response = await server.Api.Put("/v1/txn", $"[{string.Join(',', Enumerable.Range(0, 128)
            .Select(_ => $$$"""{"KV":{"Verb":"set","Key":"d/{{{written++:D7}}}","Value":"MTIzNDU2Nzg="}}"""))}]")).Status == 200)
        {
            Assert.InRange(written, 1, 1_000_000);
        }

        response.Expect(507);
        (await server.Api.Put("/v1/snapshot", (await server.Api.Get("/v1/snapshot")).Expect(200).Body)).Expect(200);

        (await server.Api.Delete("/v1/kv/d/?recurse")).Expect(200);
        (await server.Api.Put("/v1/kv/new", "1")).Expect(200);
    }

    /// <summary>A version needs several times the memory of a small key, so retaining this delete would end the server.</summary>
    private static async Task AssertHistoryCannotTakeTheKeysAsync(Agent server)
    {
        (await server.Api.Put("/v1/operator/kv-history/job/", "")).Expect(200);
        foreach (string prefix in (string[])["", "job/"])
            Assert.Contains("delete the history rule first", (await server.Api.Delete($"/v1/kv/{prefix}?recurse")).Expect(507).Text, StringComparison.Ordinal);
        (await server.Api.Put("/v1/txn", """[{"KV":{"Verb":"delete-tree","Key":"job/"}}]""")).Expect(507);
        // About a fifth of the keys, which is nearly the most that one request may delete.
        (await server.Api.Delete("/v1/kv/job/1?recurse")).Expect(200);
        (await server.Api.Delete("/v1/operator/kv-history/job/")).Expect(200);
    }
}
