using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Tests that neither the configuration nor the state keeps every leader from serving requests.</summary>
public sealed class EstablishmentTests
{
    [Fact]
    public Task Bootstrap_entry_that_no_longer_applies_is_skipped() => VirtualCluster.RunAsync(seed: 1, async cluster =>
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
        (await first.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"tcp"}""")).Expect(200);

        await first.TerminateAsync();
        await cluster.PutAsync(other, "key", "value");

        ClusterAgent second = await cluster.FindLeaderAsync(other);
        await cluster.UntilLoggedAsync(second, "correct or remove it: kind=service-router name=web");
        Assert.All(servers, static server => Assert.DoesNotContain("failed to establish leadership", server.Log));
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
