using static Consul.Fast.Cluster.Tests.Groups.Federation;

namespace Consul.Fast.Cluster.Tests.Groups;

/// <summary>A token reads through a datacenter group exactly what it reads from each member.</summary>
public sealed class GroupAclTests
{
    private const string Web = "/v1/health/service/web?dc=global";

    [Fact]
    public Task Each_member_applies_its_own_policies_and_tokens_share_no_result() => RunAsync(async federation =>
    {
        (_, string scoped) = await federation.CreateTokenAsync(ReadRules, datacenters: ["fra"]);
        Assert.Equal("ams fra nyc", ListDatacenters(await federation.GetAsync(Web)));

        AgentResponse filtered = await federation.GetAsync(Web, scoped);
        Assert.Equal(("fra", "true"), (ListDatacenters(filtered), filtered.Headers["X-Consul-Results-Filtered-By-ACLs"]));
        Assert.Single((await federation.Client.QueryDnsAsync("web.service.global.consul", "A", scoped)).Answers);
        (await federation.GetAsync("/v1/catalog/services?dc=global")).Expect(200);
        Assert.DoesNotContain("nyc", (await federation.GetAsync("/v1/catalog/services?dc=global", scoped)).Text, StringComparison.Ordinal);
        Assert.Equal("", ListDatacenters(await federation.GetAsync(Web, token: "")));
        (await federation.GetAsync(Web, Guid.NewGuid().ToString())).Expect(403);
    });

    [Fact]
    public Task Local_token_reports_the_other_members_as_missing() => RunAsync(async federation =>
    {
        (_, string local) = await federation.CreateTokenAsync(ReadRules, isLocal: true);
        await federation.RegisterAsync("fra", "db");

        AgentResponse web = await federation.GetAsync(Web, local);
        Assert.Equal(("ams", "fra,nyc"), (ListDatacenters(web), web.Headers["X-Consul-Missing-Datacenters"]));
        Assert.Contains(
            "the token is local", (await federation.GetAsync("/v1/health/service/db?dc=eu", local)).Expect(500).Text, StringComparison.Ordinal);
        Assert.Equal("SERVFAIL", (await federation.Client.QueryDnsAsync("db.service.eu.consul", "A", local)).Code);
        Assert.Contains("omit fra, nyc, where their token is not valid", await federation.DiagnoseAsync(), StringComparison.Ordinal);
    });

    [Fact]
    public Task Member_that_rejects_the_token_is_missing_and_is_not_queried_for_each_lookup() => RunAsync(async federation =>
    {
        (await federation.Fra.Api.Put($"/v1/agent/token/replication?token={Root}", $$"""{"Token": "{{Guid.NewGuid()}}"}""")).Expect(200);
        await federation.Cluster.Delay(TimeSpan.FromMinutes(6));
        (await federation.Ams.Api.Put($"/v1/acl/token?token={Root}", """
            {"SecretID": "22222222-2222-2222-2222-222222222222", "Policies": [{"Name": "global-management"}]}
            """)).Expect(200);
        Task<AgentResponse> GetAsync(string query) =>
            federation.GetAsync($"/v1/health/service/web?{query}", "22222222-2222-2222-2222-222222222222");
        (await GetAsync("dc=fra")).Expect(403);

        AgentResponse partial = await GetAsync("dc=eu");
        Assert.Equal(("ams", "fra"), (ListDatacenters(partial), partial.Headers["X-Consul-Missing-Datacenters"]));
        double rpcs = await CountAsync(federation.Ams, "consul_rpc_cross_dc");
        for (int i = 0; i < 50; i++) (await GetAsync("dc=eu")).Expect(200);
        (await GetAsync($"dc=eu&index={partial.Index}&wait=20s")).Expect(200);
        Assert.InRange(await CountAsync(federation.Ams, "consul_rpc_cross_dc") - rpcs, 1, 11);
    });

    [Fact]
    public Task Deleted_token_gets_an_error_instead_of_the_members_that_have_not_noticed() => RunAsync(async federation =>
    {
        (string accessor, string token) = await federation.CreateTokenAsync(ReadRules);
        Task<AgentResponse> blocking = federation.GetAsync($"{Web}&index={(await federation.GetAsync(Web, token)).Index}", token);
        await federation.Cluster.Delay(TimeSpan.FromSeconds(1));
        (await federation.Ams.Api.Delete($"/v1/acl/token/{accessor}?token={Root}")).Expect(200);

        await federation.RegisterAsync("ams", "web", "warning");

        (await federation.WithinSecondAsync(() => blocking)).Expect(403);
        (await federation.GetAsync(Web, token)).Expect(403);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Revocation_takes_effect_no_later_than_for_a_cached_read(bool deletesToken) => RunAsync(async federation =>
    {
        (string accessor, string token) = await federation.CreateTokenAsync(ReadRules);
        const string Cached = "/v1/catalog/service/web?dc=fra&cached";
        Assert.Equal("fra", ListDatacenters(await federation.GetAsync(Cached, token)));
        Task<AgentResponse> blocking = federation.GetAsync($"{Web}&index={(await federation.GetAsync(Web, token)).Index}", token);
        await federation.Cluster.Delay(TimeSpan.FromSeconds(1));

        string path = $"/v1/acl/token/{accessor}?token={Root}";
        (await (deletesToken ? federation.Ams.Api.Delete(path) : federation.Ams.Api.Put(path, "{}"))).Expect(200);
        bool IsRevoked(AgentResponse response) => deletesToken ? response.Status == 403 : ListDatacenters(response) == "";
        await federation.Cluster.UntilAsync(
            async () => IsRevoked(await federation.GetAsync(Cached, token)), "the ACL cache's TTL", TimeSpan.FromSeconds(31));

        Assert.True(IsRevoked(await federation.GetAsync(Web, token)));
        Assert.Empty((await federation.Client.QueryDnsAsync("web.service.global.consul", "A", token)).Answers);
        await federation.RegisterAsync("nyc", "web", "warning");
        Assert.True(IsRevoked(await federation.WithinSecondAsync(() => blocking)));
    });
}
