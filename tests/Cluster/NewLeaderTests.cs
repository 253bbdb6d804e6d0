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
}
