using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Tests that neither the configuration nor the state keeps every leader from serving requests.</summary>
public sealed class EstablishmentTests
{
    [Fact]
    public Task Deleted_bootstrap_entry_is_not_created_again() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        // The router depends on the entry after it.
        const string Entries = """
            -hcl=config_entries { bootstrap = [
              { kind = "service-router" name = "web" }, { kind = "service-defaults" name = "web" protocol = "http" }] }
            """;
        ClusterAgent[] servers = await cluster.StartServersAsync(3, Entries);
        ClusterAgent first = await cluster.AgreeOnLeaderAsync(3), other = cluster.FindFollower(first);
        (await first.Api.Get("/v1/config/service-router/web")).Expect(200);
        (await first.Api.Delete("/v1/config/service-router/web")).Expect(200);

        await first.TerminateAsync();
        await cluster.PutAsync(other, "key", "value");

        ClusterAgent second = await cluster.FindLeaderAsync(other);
        await cluster.UntilLoggedAsync(second, "not creating an entry of config_entries.bootstrap again");
        (await second.Api.Get("/v1/config/service-router/web")).Expect(404);
        Assert.All(servers, static server => Assert.DoesNotContain("failed to establish leadership", server.Log));
    });

    [Fact]
    public Task Skipped_intentions_deny_their_sources_only_in_a_new_cluster() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        const string Skipped = "service-intentions db of config_entries.bootstrap was skipped, so its sources are denied";
        ClusterAgent[] servers = await cluster.StartServersAsync(3, "-hcl=connect { enabled = true }", FormatIntentions("db"));
        ClusterAgent follower = cluster.FindFollower(await cluster.AgreeOnLeaderAsync(3));
        Assert.False(await IsAllowedAsync("db"));
        Assert.Contains(Skipped, (await follower.Api.Get("/v1/operator/servers")).Text);

        foreach (ClusterAgent server in servers) await server.StopAsync();
        foreach (ClusterAgent server in servers)
        {
            server.Flags.Add("""-hcl=config_entries { bootstrap = [{ kind = "service-defaults" name = "db" protocol = "http" }] }""");
            server.Flags.Add(FormatIntentions("cache"));
            await server.StartAsync();
        }

        await cluster.UntilAsync(
            async () => (await follower.Api.Get("/v1/operator/servers")).Text.Contains("cache of config_entries.bootstrap was skipped"),
            "the new leader's report");
        Assert.DoesNotContain(Skipped, (await follower.Api.Get("/v1/operator/servers")).Text);
        Assert.Contains("/v1/", (await follower.Api.Get("/v1/config/service-intentions/db")).Text);
        Assert.True(await IsAllowedAsync("cache"));
        Assert.All(servers, static server => Assert.DoesNotContain("failed to establish leadership", server.Log));

        async Task<bool> IsAllowedAsync(string destination) =>
            (await follower.Api.Get($"/v1/connect/intentions/check?source=web&destination={destination}")).Json.GetProperty("Allowed").GetBoolean();

        static string FormatIntentions(string destination) => $$"""
            -hcl=config_entries { bootstrap = [{ kind = "service-intentions" name = "{{destination}}"
              sources = [{ name = "web" permissions = [{ action = "allow" http { path_prefix = "/v1/" } }] }] }] }
            """;
    });

    [Fact]
    public Task Management_token_is_created_once_after_a_foreign_restore() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        const string Other = "22222222-2222-2222-2222-222222222222";
        ClusterAgent source = (await cluster.StartServersAsync(1, AclCluster.Flag.Replace(AclCluster.Management, Other)))[0];
        byte[] archive = (await source.Api.Get("/v1/snapshot")).Expect(200).Body;
        await source.StopAsync();
        ClusterAgent[] servers = await AclCluster.StartAsync(cluster, 3);
        (await servers[0].Api.Put("/v1/snapshot", archive)).Expect(200);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), follower = cluster.FindFollower(leader);
        string? accessor = (await leader.Api.Get("/v1/acl/token/self")).Expect(200).Json.GetProperty("AccessorID").GetString();
        (await leader.Api.Delete($"/v1/acl/token/{accessor}?token={Other}")).Expect(200);

        await leader.TerminateAsync();

        await cluster.UntilAsync(
            () => Task.FromResult(servers.Any(static server => server.Log.Contains("not creating the initial management token again"))),
            "the next leader's reason");
        (await follower.Api.Get("/v1/acl/tokens")).Expect(403);
    });

    [Fact]
    public Task Built_in_policy_whose_name_is_taken_is_skipped() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        const string Management = "11111111-1111-1111-1111-111111111111";
        string acl = $$"""-hcl=acl { enabled = true tokens { initial_management = "{{Management}}" default = "{{Management}}" } }""";
        ClusterAgent server = (await cluster.StartServersAsync(1, acl))[0];
        var policy = new AclPolicy { Id = "22222222-2222-2222-2222-222222222222", Name = "builtin/global-read-only" };
        Assert.Null(await server.ApplyAsync(new AclPolicySetRequest([policy])));

        await server.StopAsync();
        server.Flags.Add("""-hcl=api_version = "1.21" """);
        await server.StartAsync();

        await cluster.PutAsync(server, "key", "value");
        await cluster.UntilLoggedAsync(server, "skipped a built-in ACL policy");
    });
}
