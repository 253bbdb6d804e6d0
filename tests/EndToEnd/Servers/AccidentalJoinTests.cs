using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Clusters that are joined by accident do not merge. Each retains its data and logs both cluster IDs.</summary>
public sealed class AccidentalJoinTests
{
    [Fact]
    public async Task Clusters_joined_by_a_stray_address_do_not_merge()
    {
        using ServerGroup ours = await ServerGroup.FoundAsync(1);
        using ServerGroup theirs = await ServerGroup.FoundAsync(1);
        (Agent a, Agent b) = (ours.Running[0], theirs.Running[0]);
        await ServerGroup.PutAsync(a, "whose", "ours");
        await ServerGroup.PutAsync(b, "whose", "theirs");
        await HaveClusterIdsAsync(a, b);
        string rejection = $"part of wrong cluster '{await ClusterAsync(b)}' (expected '{await ClusterAsync(a)}')";
        AgentResponse join = await a.Api.Put($"/v1/agent/join/{b.LanAddress}");
        Assert.Equal(500, join.Status);
        Assert.Contains(rejection, join.Text, StringComparison.Ordinal);
        string counterpart = $"part of wrong cluster '{await ClusterAsync(a)}' (expected '{await ClusterAsync(b)}')";
        await Until.True(() => IsError(a, rejection) && IsError(b, counterpart), "both servers report it");

        // A client configured to join both clusters joins only one and does not bridge them.
        using var clients = new Cluster();
        Agent client = await clients.ClientAsync("c1", "", $"-retry-join={a.LanAddress}", $"-retry-join={b.LanAddress}");
        await Until.True(() => client.Output.Contains("part of wrong cluster"), "the client reports it as well");
        await Until.True(async () => (await client.Api.Get("/v1/kv/whose?raw")).Status == 200, "the client has a server");
        foreach ((Agent server, string data) in new[] { (a, "ours"), (b, "theirs") })
        {
            Assert.Single(await ServerGroup.PeersAsync(server));
            Assert.Equal(data, (await server.Api.Get("/v1/kv/whose?raw")).Text);
        }
    }

    /// <summary>A server publishes its cluster ID only after it has written the ID to disk.</summary>
    private static async Task HaveClusterIdsAsync(params Agent[] servers)
    {
        foreach (Agent server in servers) await Until.True(async () => await ClusterAsync(server) != "", $"{server.Name} has a cluster ID");
    }

    /// <summary>Returns the server's cluster ID, or an empty string if it has none.</summary>
    private static async Task<string> ClusterAsync(Agent server) =>
        (await server.Api.Get("/v1/agent/self")).Expect(200).Json.GetProperty("Member").GetProperty("Tags").TryGetProperty("cluster", out var id)
            ? id.GetString()! : "";

    private static bool IsError(Agent agent, string text) => agent.Output.Text.Split('\n')
        .Any(line => line.Contains("[ERROR]", StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal));
}
