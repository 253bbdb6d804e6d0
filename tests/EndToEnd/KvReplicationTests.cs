using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Replicates keys between two datacenters with ACLs.</summary>
public sealed class KvReplicationTests
{
    private const string Secret = "11111111-1111-1111-1111-111111111111";
    private const string Token = $"token={Secret}";

    private const string Common = Cluster.Gossip + $$"""
        ,"primary_datacenter":"dc2","retry_interval_wan":"200ms",
        "acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{Secret}}","replication":"{{Secret}}"} }
        """;

    [Fact]
    public async Task Keys_follow_the_source_across_a_restart_and_survive_its_restore_and_rebuild()
    {
        // The destination is the primary datacenter, so the token outlives the source.
        const string Rule = """ "kv_replication":[{"source_datacenter":"dc1","prefix":"global/"}] """;
        using Agent destination =
            await Agent.StartAsync(new AgentOptions { NodeName = "d", Config = $$"""{ {{Common}},"datacenter":"dc2",{{Rule}} }""" });
        using Agent source = await Agent.StartAsync(
            new AgentOptions { NodeName = "s", Config = $$"""{ {{Common}},"retry_join_wan":["127.0.0.1:{{destination.WanPort}}"] }""" });
        await WriteAsync(source, "a");
        await WriteAsync(source, "b");
        await ExpectAsync(destination, "a b");
        (await destination.Api.Get("/v1/operator/kv-replication")).Expect(403);

        await destination.KillAsync();
        (await source.Api.Delete($"/v1/kv/global/b?{Token}")).Expect(200);
        await destination.RestartAsync();
        await ExpectAsync(destination, "a");

        byte[] snapshot = (await source.Api.Get($"/v1/snapshot?{Token}")).Expect(200).Body;
        await WriteAsync(source, "c");
        await ExpectAsync(destination, "a c");
        (await source.Api.Put($"/v1/snapshot?{Token}", snapshot)).Expect(200);
        await WriteAsync(source, "d");
        await ExpectAsync(destination, "a c d", retained: 1);

        await source.KillAsync();
        Directory.Delete(source.DataDir, recursive: true);
        await source.RestartAsync();
        await WriteAsync(source, "e");
        await ExpectAsync(destination, "a c d e", retained: 3);
        Assert.Contains(
            "replication of global/ from dc1 retains keys that the source lacks (3)",
            (await destination.Run("doctor", "-only=replication", $"-{Token}")).Out, StringComparison.Ordinal);
        await Until.True(async () => (await destination.Api.Get($"/v1/agent/metrics?{Token}")).Json.GetProperty("Gauges").EnumerateArray().Any(
            static gauge => gauge.GetProperty("Name").GetString()!.EndsWith("replication.kv.retained", StringComparison.Ordinal)));
    }

    private static Task WriteAsync(Agent source, string key) =>
        Until.True(async () => (await source.Api.Put($"/v1/kv/global/{key}?{Token}", "1")).Status == 200, $"a write of {key}");

    private static Task ExpectAsync(Agent destination, string keys, int retained = 0) => Until.True(
        async () =>
        {
            Answer list = await destination.Api.Get($"/v1/kv/global/?keys&{Token}");
            Answer status = await destination.Api.Get($"/v1/operator/kv-replication?{Token}");
            if (list.Status != 200 || status.Status != 200 || status.Json.GetArrayLength() == 0) return false;
            JsonElement rule = status.Json[0];
            return string.Join(' ', list.Json.EnumerateArray().Select(static key => key.GetString()!["global/".Length..])) == keys
                && rule.GetProperty("RetainedKeys").GetInt32() == retained && rule.GetProperty("LagSeconds").GetDouble() == 0;
        },
        $"the keys {keys}, of which {retained} are retained",
        4 * Until.Deadline);
}
