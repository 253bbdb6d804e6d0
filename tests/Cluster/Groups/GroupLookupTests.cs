using System.Text.Json;
using static Consul.Fast.Cluster.Tests.Groups.Federation;

namespace Consul.Fast.Cluster.Tests.Groups;

/// <summary>Lookups in datacenter groups whose members are all healthy.</summary>
public sealed class GroupLookupTests
{
    private const string Web = "/v1/health/service/web?dc=global";

    [Fact]
    public Task Http_returns_the_union_with_each_instances_datacenter_and_address() => RunAsync(async federation =>
    {
        await federation.RegisterAsync("fra", "db");
        foreach (ClusterAgent agent in new[] { federation.Client, federation.Ams })
        {
            Task<AgentResponse> GetAsync(string path) => agent.Api.Get($"{path}&token={federation.Reader}");

            AgentResponse health = await GetAsync(Web);
            Assert.Equal("ams fra nyc", ListDatacenters(health));
            Assert.DoesNotContain("X-Consul-Missing-Datacenters", health.Headers.Keys);
            Assert.Equal(
                ["10.1.0.1", "192.0.2.2", "192.0.2.3"],
                health.Json.EnumerateArray().Select(static row => row.GetProperty("Node").GetProperty("Address").GetString()));
            Assert.Equal("fra", ListDatacenters(await GetAsync("/v1/health/service/web?dc=global&tag=fra")));
            Assert.Equal("nyc", ListDatacenters(await GetAsync($"{Web}&filter={Uri.EscapeDataString("\"nyc\" in Service.Tags")}")));
            Assert.Equal("", ListDatacenters(await GetAsync("/v1/health/service/none?dc=global")));

            AgentResponse catalog = await GetAsync("/v1/catalog/service/web?dc=eu");
            Assert.Equal("ams fra", ListDatacenters(catalog));
            Assert.Equal(["10.1.0.1", "192.0.2.2"], catalog.Json.EnumerateArray().Select(static row => row.GetProperty("Address").GetString()));
            Assert.Equal(
                """{"consul":[],"db":["fra","http"],"web":["ams","fra","http"]}""",
                JsonSerializer.Serialize((await GetAsync("/v1/catalog/services?dc=eu")).Expect(200).Json.EnumerateObject()
                    .ToDictionary(static each => each.Name, static each => each.Value.Deserialize<string[]>()!.Order())));
            Assert.Equal(3, (await GetAsync("/v1/health/state/any?dc=global&filter=ServiceName==web")).Expect(200).Json.GetArrayLength());
        }
    });

    [Fact]
    public Task Dns_returns_the_union_with_targets_in_each_instances_datacenter() => RunAsync(async federation =>
    {
        foreach (ClusterAgent agent in new[] { federation.Client, federation.Ams })
        {
            Task<DnsMessage> ResolveAsync(string name, string type) => agent.QueryDnsAsync(name, type, federation.Reader);

            Assert.Equal(
                ["web.service.eu.consul. 5 IN A 10.1.0.1", "web.service.eu.consul. 5 IN A 192.0.2.2"],
                (await ResolveAsync("web.service.eu.consul", "A")).Answers.Order());
            Assert.Equal(
                ["app.node.ams.consul.", "c0000202.addr.fra.consul."],
                (await ResolveAsync("_web._tcp.service.eu.consul", "SRV")).Answers.Select(static record => record.Split(' ')[^1]).Order());
            Assert.Single((await ResolveAsync("nyc.web.service.global.consul", "A")).Answers);
            Assert.Equal("NXDOMAIN", (await ResolveAsync("none.service.eu.consul", "A")).Code);
            Assert.Equal("NXDOMAIN", (await ResolveAsync("web.connect.eu.consul", "A")).Code);
            // A resolver that minimizes query names requests the parents first.
            Assert.Equal("NOERROR", (await ResolveAsync("eu.consul", "A")).Code);
            Assert.Equal("NOERROR", (await ResolveAsync("service.eu.consul", "A")).Code);
        }
    });

    [Fact]
    public Task Blocking_query_wakes_for_a_change_in_any_member_and_agents_agree_on_its_index() => RunAsync(async federation =>
    {
        foreach (string path in new[] { $"{Web}&passing", "/v1/health/state/passing?dc=global" })
        {
            foreach (string datacenter in new[] { "ams", "fra", "nyc" })
            {
                AgentResponse before = (await federation.GetAsync(path)).Expect(200);
                Task<AgentResponse> blocking = federation.GetAsync($"{path}&index={before.Index}");
                await federation.Cluster.Delay(TimeSpan.FromSeconds(25));
                Assert.False(blocking.IsCompleted);

                await federation.RegisterAsync(datacenter, "web", "critical");
                AgentResponse after = (await federation.WithinSecondAsync(() => blocking)).Expect(200);
                Assert.Equal(before.Json.GetArrayLength() - 1, after.Json.GetArrayLength());
                await federation.RegisterAsync(datacenter, "web");
                await federation.Cluster.Delay(TimeSpan.FromSeconds(1));
            }
        }

        ulong sum = 0;
        foreach (string datacenter in new[] { "ams", "fra", "nyc" })
            sum += (await federation.GetAsync($"/v1/health/service/web?dc={datacenter}")).Index;
        Assert.Equal(sum, (await federation.GetAsync(Web)).Index);
        Assert.Equal(sum, (await federation.Nyc.Api.Get($"{Web}&token={federation.Reader}")).Index);
    });

    [Fact]
    public Task Query_blocks_only_while_its_index_is_current() => RunAsync(async federation =>
    {
        ulong index = (await federation.GetAsync(Web)).Index;
        Assert.Equal(index, (await federation.WithinSecondAsync(() => federation.GetAsync($"{Web}&index={index - 1}"))).Index);
        Assert.Equal(index, (await federation.WithinSecondAsync(() => federation.GetAsync($"{Web}&index={index + 1}"))).Index);

        TimeSpan start = federation.Cluster.Elapsed;
        Assert.Equal(index, (await federation.GetAsync($"{Web}&index={index}&wait=15s")).Expect(200).Index);
        Assert.InRange((federation.Cluster.Elapsed - start).TotalSeconds, 15, 16);
    });

    /// <summary>Traefik reads each service once after a blocking query for the whole catalog has returned.</summary>
    [Fact]
    public Task Read_after_a_wakeup_has_the_change_that_caused_it() => RunAsync(async federation =>
    {
        const string Checks = "/v1/health/state/any?dc=global";
        // The rate limit delays the first blocking query of the service's new entry, so that the wakeup overtakes it.
        federation.Client.Flags.Add("-hcl=cache { entry_fetch_rate = 2 entry_fetch_max_burst = 1 }");
        await federation.ReloadAsync("");
        ulong index = (await federation.GetAsync(Checks)).Index;
        await federation.Cluster.Delay(TimeSpan.FromSeconds(5));
        Assert.Equal("ams fra nyc", ListDatacenters(await federation.GetAsync($"{Web}&passing")));

        await federation.RegisterAsync("nyc", "web", "critical");
        (await federation.GetAsync($"{Checks}&index={index}")).Expect(200);
        Assert.Equal("ams fra", ListDatacenters(await federation.GetAsync($"{Web}&passing")));
    });

    [Fact]
    public Task Repeated_lookup_sends_no_rpc_to_another_datacenter() => RunAsync(async federation =>
    {
        async Task LookUpAsync()
        {
            Assert.Equal("ams fra nyc", ListDatacenters(await federation.GetAsync(Web)));
            Assert.Equal(3, (await federation.ResolveAsync("web.service.global.consul")).Answers.Length);
        }

        await LookUpAsync();
        await federation.Cluster.Delay(TimeSpan.FromSeconds(1));
        double rpcs = await CountAsync(federation.Ams, "consul_rpc_cross_dc");
        for (int i = 0; i < 20; i++)
        {
            await LookUpAsync();
            await federation.Cluster.Delay(TimeSpan.FromSeconds(i));
        }

        Assert.True(rpcs > 0);
        Assert.Equal(rpcs, await CountAsync(federation.Ams, "consul_rpc_cross_dc"));
        Assert.Equal(42, await CountAsync(federation.Client, "consul_datacenter_group_lookups", "group=\"global\""));
    });

    [Fact]
    public Task Near_and_status_refer_to_the_agents_datacenter() => RunAsync(async federation =>
    {
        Api api = federation.Fra.Api;

        Assert.Equal("fra ams nyc", ListDatacenters(await api.Get($"/v1/health/service/web?dc=global&near=_agent&token={Root}")));
        Assert.Equal("ams fra nyc", ListDatacenters(await api.Get($"/v1/health/service/web?dc=global&token={Root}")));
        foreach (string path in new[] { "/v1/status/leader", "/v1/status/peers" })
            Assert.Equal((await api.Get(path)).Text, (await api.Get($"{path}?dc=global")).Expect(200).Text);
    });

    [Fact]
    public Task Requests_that_need_one_datacenter_are_rejected() => RunAsync(async federation =>
    {
        string[] reads =
        [
            $"{Web}&consistent", $"{Web}&peer=east", $"{Web}&merge-central-config", "/v1/kv/a?dc=eu",
            "/v1/health/connect/web?dc=eu", "/v1/health/ingress/web?dc=eu", "/v1/catalog/connect/web?dc=eu", "/v1/catalog/nodes?dc=eu",
            "/v1/discovery-chain/web?dc=eu", "/v1/stream/health/service/web?dc=eu",
        ];
        List<AgentResponse> responses = [];
        foreach (string path in reads) responses.Add(await federation.GetAsync(path));
        Api api = federation.Client.Api;
        responses.Add(await api.Put($"/v1/kv/a?dc=eu&token={Root}", "1"));
        responses.Add(await api.Put($"/v1/config?dc=eu&token={Root}", """{"Kind": "service-defaults", "Name": "web"}"""));
        responses.Add(await api.Put($"/v1/catalog/register?token={Root}", """{"Datacenter": "eu", "Node": "a", "Address": "10.0.9.9"}"""));
        responses.Add(await api.Put($"/v1/catalog/deregister?token={Root}", """{"Datacenter": "eu", "Node": "app"}"""));
        Assert.All(responses, static each => Assert.Contains("is a datacenter group", each.Expect(400).Text, StringComparison.Ordinal));

        (await federation.GetAsync("/v1/agent/self?dc=eu", Root)).Expect(200);
        (await federation.GetAsync("/v1/catalog/datacenters?dc=eu")).Expect(200);
        foreach (string path in (string[])["health/service/web", "health/state/any", "catalog/service/web", "catalog/services"])
        {
            foreach (string filter in (string[])["%3D%3D", "Nothing%3D%3D1"])
            {
                AgentResponse invalid = (await federation.GetAsync($"/v1/{path}?dc=eu&filter={filter}")).Expect(500);
                Assert.Matches("^(rpc error making call: )*Failed to create boolean expression evaluator: ", invalid.Text);
                Assert.False(invalid.Headers.ContainsKey("X-Consul-Missing-Datacenters"));
            }
        }

        Assert.Equal(0, await CountAsync(federation.Client, "consul_datacenter_group_missing"));
    });

    [Fact]
    public Task Reload_changes_groups_and_a_datacenter_takes_precedence() => RunAsync(async federation =>
    {
        Assert.DoesNotContain("datacenter group", await federation.DiagnoseAsync(), StringComparison.Ordinal);
        const string Eu = "/v1/health/service/web?dc=eu";
        Task<AgentResponse> blocking = federation.GetAsync($"{Eu}&index={(await federation.GetAsync(Eu)).Index}");

        await federation.ReloadAsync("""eu = ["fra", "lon"] nyc = ["fra"]""");

        Assert.Equal("fra", ListDatacenters(await blocking));
        Assert.Equal("nyc", ListDatacenters(await federation.GetAsync("/v1/health/service/web?dc=nyc")));
        Assert.EndsWith("192.0.2.3", Assert.Single((await federation.ResolveAsync("web.service.nyc.consul")).Answers), StringComparison.Ordinal);
        (await federation.Client.Api.Put($"/v1/kv/a?dc=nyc&token={Root}", "1")).Expect(200);
        // The member's "No path to datacenter" must not become NXDOMAIN.
        Assert.Equal("SERVFAIL", (await federation.ResolveAsync("none.service.eu.consul")).Code);
        string findings = await federation.DiagnoseAsync();
        Assert.Contains("datacenter group nyc on ams-client is ignored", findings, StringComparison.Ordinal);
        Assert.Contains("datacenter group eu on ams-client lists unknown datacenters: lon", findings, StringComparison.Ordinal);
    });
}
