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

    [Fact]
    public async Task Ring_with_nested_prefixes_stops_is_reported_and_resumes_when_it_is_broken()
    {
        // Each token can read only the prefix of its own rule, which is named differently in each datacenter.
        using Agent second = await StartAsync("dc2", ("dc1", "global/", "two/"), join: null);
        using Agent third = await StartAsync("dc3", ("dc2", "two/", "three/"), second);
        foreach (string prefix in new[] { "global/", "two/", "three/" })
        {
            string policy = $$"""{"Name":"{{prefix[..^1]}}","Rules":"key_prefix \"{{prefix}}\" { policy = \"read\" }"}""";
            await Until.True(async () => (await second.Api.Put($"/v1/acl/policy?{Token}", policy)).Status == 200, "the policy");
            string token = $$"""{"SecretID":"{{GetReader(prefix)}}","Policies":[{"Name":"{{prefix[..^1]}}"}]}""";
            (await second.Api.Put($"/v1/acl/token?{Token}", token)).Expect(200);
        }

        using Agent first = await StartAsync("dc1", ("dc3", "three/", "global/back/"), second);
        foreach (Agent agent in new[] { first, second, third })
            await Until.True(() => IsInCycleAsync(agent), $"the cycle in the status of {agent.Name}", 4 * Until.Deadline);
        await WriteAsync(first, "a");
        const string Cycle = "dc2:two/ to dc3:three/, dc3:three/ to dc1:global/back/, dc1:global/ to dc2:two/";
        Assert.Contains(
            $"replication of global/ from dc1 is stopped: the rules form a replication cycle ({Cycle})",
            (await second.Run("doctor", "-only=replication", $"-{Token}")).Out, StringComparison.Ordinal);
        await Until.True(() => second.Output.Contains(Cycle), "the log line");
        await Until.True(async () => (await second.Api.Get($"/v1/agent/metrics?{Token}")).Json.GetProperty("Gauges").EnumerateArray().Any(
            static gauge => gauge.GetProperty("Name").GetString()!.EndsWith("replication.kv.cycle", StringComparison.Ordinal)
                && gauge.GetProperty("Value").GetDouble() == 1));
        (await second.Api.Get($"/v1/kv/two/?keys&{Token}")).Expect(404);

        // The keys now return to another prefix, which makes the ring a chain.
        await first.KillAsync();
        await File.WriteAllTextAsync(first.ConfigFile, Configure("dc1", ("dc3", "three/", "back/"), second));
        await first.RestartAsync();
        await Until.True(async () => (await first.Api.Get($"/v1/kv/back/a?{Token}")).Status == 200, "the key", 4 * Until.Deadline);
        await Until.True(async () => !await IsInCycleAsync(second), "the end of the cycle");
    }

    private static string GetReader(string prefix) => $"22222222-2222-2222-2222-{prefix.Length:d12}";

    private static string Configure(string datacenter, (string Source, string Prefix, string Destination) rule, Agent? join) => $$"""
        { {{Common}},"datacenter":"{{datacenter}}","retry_join_wan":[{{(join is null ? "" : $"\"127.0.0.1:{join.WanPort}\"")}}],
          "kv_replication":[{"source_datacenter":"{{rule.Source}}","prefix":"{{rule.Prefix}}","destination_prefix":"{{rule.Destination}}",
            "token":"{{GetReader(rule.Prefix)}}"}] }
        """;

    private static async Task<bool> IsInCycleAsync(Agent agent) =>
        await agent.Api.Get($"/v1/operator/kv-replication?{Token}") is { Status: 200 } status
        && status.Json.EnumerateArray().Any(static rule => rule.GetProperty("InCycle").GetBoolean());

    private static Task<Agent> StartAsync(string datacenter, (string Source, string Prefix, string Destination) rule, Agent? join) =>
        Agent.StartAsync(new AgentOptions { NodeName = datacenter, Config = Configure(datacenter, rule, join) });

    private static Task WriteAsync(Agent source, string key) =>
        Until.True(async () => (await source.Api.Put($"/v1/kv/global/{key}?{Token}", "1")).Status == 200, $"a write of {key}");

    private static Task ExpectAsync(Agent destination, string keys, int retained = 0) => Until.True(
        async () =>
        {
            AgentResponse list = await destination.Api.Get($"/v1/kv/global/?keys&{Token}");
            AgentResponse status = await destination.Api.Get($"/v1/operator/kv-replication?{Token}");
            if (list.Status != 200 || status.Status != 200 || status.Json.GetArrayLength() == 0) return false;
            JsonElement rule = status.Json[0];
            return string.Join(' ', list.Json.EnumerateArray().Select(static key => key.GetString()!["global/".Length..])) == keys
                && rule.GetProperty("RetainedKeys").GetInt32() == retained && rule.GetProperty("LagSeconds").GetDouble() == 0;
        },
        $"the keys {keys}, of which {retained} are retained",
        4 * Until.Deadline);
}
