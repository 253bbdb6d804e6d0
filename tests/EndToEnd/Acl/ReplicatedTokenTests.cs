using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests tokens in a secondary datacenter that replicates them from the primary.</summary>
public sealed class ReplicatedTokenTests
{
    private const string Master = "11111111-2222-3333-4444-555555555555";

    [Fact]
    public async Task Replicated_tokens_work_while_the_primary_datacenter_is_down()
    {
        using Agent primary = await Agent.StartAsync(new AgentOptions { NodeName = "n1", Config = Config($"\"master\":\"{Master}\"") });
        string join = $"\"datacenter\":\"dc2\",\"retry_join_wan\":[\"127.0.0.1:{primary.WanPort}\"],\"retry_interval_wan\":\"1s\",";
        using Agent secondary = await Agent.StartAsync(
            new AgentOptions { NodeName = "n2", Config = Config($"\"replication\":\"{Master}\"", join) });
        await WritesAsync(secondary);
        await Until.True(
            async () => (await secondary.Api.Get("/v1/acl/replication")).Json.GetProperty("ReplicatedTokenIndex").GetInt64() > 0, "copies");
        await primary.KillAsync();
        await secondary.KillAsync();
        await File.WriteAllTextAsync(secondary.ConfigFile, Config("", join));
        await secondary.RestartAsync();
        await WritesAsync(secondary);
    }

    private static string Config(string tokens, string more = "") => $$$"""
        {{{{more}}}"primary_datacenter":"dc1",
         "acl":{"enabled":true,"default_policy":"deny","enable_token_replication":true,"tokens":{{{{tokens}}} } } }
        """;

    private static Task WritesAsync(Agent agent) => Until.True(
        async () => (await agent.Api.Put($"/v1/kv/k?token={Master}", "v")).Status == 200, "a write with the token");
}
