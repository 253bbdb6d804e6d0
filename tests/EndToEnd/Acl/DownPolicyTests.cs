using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the ACL down policy in datacenters without token replication, which resolve every token in the primary.</summary>
public sealed class DownPolicyTests : IDisposable
{
    private const string Master = "11111111-2222-3333-4444-555555555555";

    private readonly List<Agent> _agents = [];

    public void Dispose()
    {
        foreach (Agent agent in _agents) agent.Dispose();
    }

    [Fact]
    public async Task Each_down_policy_applies_while_the_primary_datacenter_is_down()
    {
        Agent primary = await StartAsync("dc1", "");
        (string Policy, int Known, int New)[] cases = [("extend-cache", 200, 403), ("async-cache", 200, 403), ("deny", 403, 403), ("allow", 200, 200)];
        var others = new List<Agent>();
        string join = $"\"retry_join_wan\":[\"127.0.0.1:{primary.WanPort}\"],\"retry_interval_wan\":\"200ms\",";
        // Start them sequentially: on a busy machine, four concurrent starts delay leader election past the timeout.
        foreach ((string policy, _, _) in cases) others.Add(await StartAsync($"dc{others.Count + 2}", join, policy));
        await Until.True(async () => (await ReadAsync(primary, Master)).Status is 200 or 404, "the token of the configuration");
        string known = await MakeTokenAsync(primary), unused = await MakeTokenAsync(primary);
        foreach (Agent other in others)
        {
            await Until.True(async () => (await other.Api.Put($"/v1/kv/k?token={Master}", "v")).Status == 200, $"{other.Name} asks the primary");
            Assert.Equal(200, (await ReadAsync(other, known)).Status);
        }

        await KeepsNoTokensAsync(others[0], known);
        await primary.KillAsync();
        // Wait for the cached token to expire.
        await Until.True(async () => (await ReadAsync(others[2], known)).Status == 403, "the answer is too old");
        foreach ((Agent other, (string policy, int usedBefore, int never)) in others.Zip(cases))
        {
            AgentResponse[] responses = [await ReadAsync(other, known), await ReadAsync(other, unused), await ReadAsync(other, known)];
            Assert.Equal($"{policy}: {usedBefore} {never} {usedBefore}", $"{policy}: {string.Join(' ', responses.Select(static a => a.Status))}");
            Assert.All(responses.Where(static response => response.Status == 403), static response => Assert.Equal("Permission denied", response.Text));
        }
    }

    /// <summary>Verifies that the only tokens are the primary's: local tokens and logins are disabled.</summary>
    private static async Task KeepsNoTokensAsync(Agent other, string known)
    {
        AgentResponse local = await other.Api.Put($"/v1/acl/token?token={Master}", """{"Local":true}""");
        Assert.Equal((500, "Local tokens are disabled"), (local.Status, local.Text));
        AgentResponse methods = await other.Api.Get($"/v1/acl/auth-methods?token={Master}");
        Assert.Equal((500, "Token replication is required for auth methods to function"), (methods.Status, methods.Text));
        AgentResponse all = (await other.Api.Get($"/v1/acl/tokens?token={Master}")).Expect(200);
        Assert.Contains(known, all.Text, StringComparison.Ordinal);
    }

    private async Task<Agent> StartAsync(string datacenter, string more, string downPolicy = "extend-cache")
    {
        Agent agent = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "n-" + datacenter,
            Config = $$$"""
                {{{{more}}}"datacenter":"{{{datacenter}}}","primary_datacenter":"dc1",{{{Cluster.Gossip}}},
                 "acl":{"enabled":true,"default_policy":"deny","down_policy":"{{{downPolicy}}}","enable_token_replication":false,
                        "token_ttl":"1s","policy_ttl":"1s","tokens":{"master":"{{{Master}}}"} } }
                """,
        });
        lock (_agents) _agents.Add(agent);
        return agent;
    }

    private static async Task<string> MakeTokenAsync(Agent primary)
    {
        string policy = """{"Name":"POLICY","Rules":"key_prefix \"\" { policy = \"read\" }"}""".Replace("POLICY", "p" + Guid.NewGuid().ToString("N"), StringComparison.Ordinal);
        string id = (await primary.Api.Put($"/v1/acl/policy?token={Master}", policy)).Expect(200).Json.GetProperty("ID").GetString()!;
        AgentResponse made = (await primary.Api.Put($"/v1/acl/token?token={Master}", $$"""{"Policies":[{"ID":"{{id}}"}]}""")).Expect(200);
        return made.Json.GetProperty("SecretID").GetString()!;
    }

    private static Task<AgentResponse> ReadAsync(Agent agent, string secret) => agent.Api.Get($"/v1/kv/k?token={secret}");
}
