using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the materialized health views that a client agent maintains for its callers.</summary>
public sealed class ViewTests
{
    private const string First = """{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"web","Port":1}}""";

    /// <summary>Covers catalog changes, loss of the leader, and a snapshot restore.</summary>
    [Fact]
    public async Task Every_waiter_sees_every_final_state()
    {
        using var cluster = new Cluster();
        Agent[] servers = await cluster.ServersAsync(3);
        Agent client = await cluster.JoinedClientAsync("c1", servers[0]);
        Agent leader = (await Cluster.LeaderAsync(servers[0], servers))!;
        Agent survivor = servers.First(server => server != leader);
        HealthFollower[] followers = [.. new[] { client, client, client, survivor }.Select(static agent => new HealthFollower(agent.Api, "web"))];

        await Until.True(async () => (await client.Api.Put("/v1/catalog/register", First)).Status == 200, "the client has a server");
        await SeeAsync("n1:1:passing");
        byte[] snapshot = (await survivor.Api.Get("/v1/snapshot")).Expect(200).Body;
        await RegisterAsync("""{"Node":"n2","Address":"10.0.0.2","Service":{"Service":"web","Port":2}}""");
        await SeeAsync("n1:1:passing", "n2:2:passing");
        await RegisterAsync("""{"Node":"n1","Address":"10.0.0.1","Check":{"Name":"alive","Status":"critical"}}""");
        await SeeAsync("n1:1:failing", "n2:2:passing");

        await leader.KillAsync();
        await Until.True(
            async () => (await survivor.Api.Put("/v1/catalog/deregister", """{"Node":"n2"}""")).Status == 200, "another server leads");
        await SeeAsync("n1:1:failing");

        await Until.True(async () => (await survivor.Api.Put("/v1/snapshot", snapshot)).Status == 200, "the snapshot is restored");
        await SeeAsync("n1:1:passing");
        await RegisterAsync("""{"Node":"n3","Address":"10.0.0.3","Service":{"Service":"web","Port":3}}""");
        await SeeAsync("n1:1:passing", "n3:3:passing");
        foreach (HealthFollower follower in followers) follower.Dispose();

        Task SeeAsync(params string[] instances) => Task.WhenAll(followers.Select(follower => follower.SeesAsync(instances)));

        async Task RegisterAsync(string body) => (await survivor.Api.Put("/v1/catalog/register", body)).Expect(200);
    }
}
