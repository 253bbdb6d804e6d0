namespace Consul.Fast.Cluster.Tests;

public sealed class NewLeaderTests
{
    private const string Management = "11111111-1111-1111-1111-111111111111";
    private const string Accessor = "22222222-2222-2222-2222-222222222222";

    [Fact]
    public Task Token_is_deleted_by_a_leader_that_has_not_applied_its_log_yet() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        string acl = $$"""-hcl=acl { enabled = true tokens { initial_management = "{{Management}}" default = "{{Management}}" } }""";
        ClusterAgent server = (await cluster.StartServersAsync(1, acl))[0];
        (await server.Api.Put("/v1/acl/token", $$"""{"AccessorID":"{{Accessor}}"}""")).Expect(200);
        await server.KillAsync();
        await server.StartAsync();
        // The slow disk delays the first commit of the new term, and thereby the replay of the log.
        server.DiskDelay = TimeSpan.FromSeconds(2);

        await cluster.UntilAsync(async () => (await server.Api.Delete($"/v1/acl/token/{Accessor}")).Status == 200, "the deletion");

        (await server.Api.Get($"/v1/acl/token/{Accessor}?consistent")).Expect(403);
    });

    [Fact]
    public Task Restarted_server_does_not_reject_a_token_that_its_log_may_lack() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        const string Secret = "33333333-3333-3333-3333-333333333333", Unknown = "44444444-4444-4444-4444-444444444444";
        string acl = $$"""-hcl=acl { enabled = true tokens { initial_management = "{{Management}}" default = "{{Management}}" } }""";
        ClusterAgent[] servers = await cluster.StartServersAsync(3, acl, "-hcl=performance { raft_multiplier = 1 }");
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), behind = cluster.FindFollower(leader);
        await behind.KillAsync();
        (await leader.Api.Put("/v1/acl/token", $$"""{"SecretID":"{{Secret}}"}""")).Expect(200);
        foreach (ClusterAgent server in servers) await server.KillAsync();

        await behind.StartAsync();
        await cluster.UntilAsync(async () => (await behind.Api.Get("/v1/agent/self")).Status == 200, "the management token to work");
        AgentResponse early = await behind.Api.Get($"/v1/agent/self?token={Secret}");
        Assert.Equal((500, "No cluster leader"), (early.Status, early.Text));

        await leader.StartAsync();
        await cluster.UntilAsync(async () => (await behind.Api.Get($"/v1/agent/self?token={Unknown}")).Status == 403, "a rejection");
        (await behind.Api.Get($"/v1/agent/self?token={Secret}")).Expect(200);
    });
}
