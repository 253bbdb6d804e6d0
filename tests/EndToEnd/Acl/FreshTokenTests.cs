using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A new token works through every agent in the datacenter as soon as its creator receives the response.</summary>
public sealed class FreshTokenTests
{
    private const string Master = "11111111-2222-3333-4444-555555555555";
    private const string Config = $$"""
        "acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{Master}}","agent":"{{Master}}"} }
        """;

    [Fact]
    public async Task New_token_is_known_to_all_servers_and_clients()
    {
        using ServerGroup servers = await ServerGroup.FoundAsync(3, Config);
        using var clients = new Cluster();
        Agent client = await clients.ClientAsync("c1", $"\"retry_join\":[\"{servers.Running[0].LanAddress}\"],{Config}");
        Agent[] agents = [.. servers.Running, client];
        foreach (Agent agent in agents)
        {
            await Until.True(
                async () => (await agent.Api.Put($"/v1/kv/{agent.Name}?token={Master}", "v")).Status == 200, $"{agent.Name} takes writes");
        }

        var rejected = new List<string>();
        for (int i = 0; i < 20; i++)
        {
            AgentResponse made = await agents[i % agents.Length].Api.Put(
                $"/v1/acl/token?token={Master}", """{"Policies":[{"Name":"global-management"}]}""");
            string secret = made.Expect(200).Json.GetProperty("SecretID").GetString()!;
            string[] results = await Task.WhenAll(agents.SelectMany(agent => new[] { "/v1/agent/self", "/v1/kv/s1?stale" }
                .Select(path => UseAsync(agent, path, secret))));
            rejected.AddRange(results.Where(static result => result.Length > 0));
        }

        Assert.Empty(rejected);
        AgentResponse unknown = await client.Api.Get("/v1/agent/self?token=aaaaaaaa-2222-3333-4444-555555555555");
        Assert.Equal((403, "ACL not found"), (unknown.Status, unknown.Text));
    }

    private static async Task<string> UseAsync(Agent agent, string path, string secret)
    {
        AgentResponse response = await agent.Api.Get($"{path}{(path.Contains('?') ? '&' : '?')}token={secret}");
        return response.Status == 200 ? "" : $"{agent.Name} {path}: {response.Status} {response.Text}";
    }
}
