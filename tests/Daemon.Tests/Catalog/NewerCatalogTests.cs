using System.Text.Json;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Dns.Answers;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Catalog;

/// <summary>Tests localities, check definitions, DNS labels and virtual IPs through the HTTP API and DNS.</summary>
public sealed class NewerCatalogTests
{
    private const string West = """{"Region":"west","Zone":"a"}""";

    [Fact]
    public async Task Localities_are_returned_and_a_new_locality_is_a_change()
    {
        await using TestServer server = await TestServer.StartAsync();
        await RegisterAsync(West);
        Reply health = await server.GetAsync("/v1/health/service/web");
        Assert.Equal(West, health.Json[0].GetProperty("Node").GetProperty("Locality").GetRawText());
        Assert.Equal(West, health.Json[0].GetProperty("Service").GetProperty("Locality").GetRawText());
        Assert.Equal(West, (await server.GetAsync("/v1/catalog/service/web")).Json[0].GetProperty("ServiceLocality").GetRawText());
        await RegisterAsync(West);
        Assert.Equal(health.Index, (await server.GetAsync("/v1/health/service/web")).Index);
        await RegisterAsync("{}");
        Assert.DoesNotContain("Locality", (await server.GetAsync("/v1/health/service/web")).Body, StringComparison.Ordinal);

        async Task RegisterAsync(string locality) => Assert.Equal("true", (await server.PutAsync(
            "/v1/catalog/register",
            $$"""{"Node":"a","Address":"10.0.0.1","Locality":{{locality}},"Service":{"Service":"web","Locality":{{locality}} } }""")).Body);
    }

    [Fact]
    public async Task Changing_the_locality_of_a_node_needs_node_write()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await agent.ManageAsync("PUT", "/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1"}""");
        string secret = await agent.SecretAsync(Grant.Rules("service=web:write"));
        Assert.Equal((200, 403), (await RegisterAsync("null"), await RegisterAsync(West)));

        async Task<int> RegisterAsync(string locality) => (await agent.SendAsync(
            "PUT", "/v1/catalog/register", $$"""{"Node":"a","Address":"10.0.0.1","Locality":{{locality}},"Service":{"Service":"web"} }""", secret)).Status;
    }

    [Fact]
    public async Task Sidecar_takes_the_locality_of_its_service()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await agent.ManageAsync(
            "PUT", "/v1/agent/service/register", $$"""{"Name":"web","Port":80,"Locality":{{West}},"Connect":{"SidecarService":{"Port":21000} } }""");
        using var services = JsonDocument.Parse(await agent.ManageAsync("GET", "/v1/agent/services"));
        Assert.Equal([West, West], services.RootElement.EnumerateObject().Select(static each => each.Value.GetProperty("Locality").GetRawText()));
    }

    [Fact]
    public async Task Transaction_stores_a_check_of_a_newer_client_and_reads_a_missing_key()
    {
        const string Definition = """{"TCPUseTLS":true,"UDP":"a:1","OSService":"s","H2PingUseTLS":true,"SessionName":"job"}""";
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.PutAsync("/v1/txn", $$"""
            [{"KV":{"Verb":"get-or-empty","Key":"missing"} },
             {"Check":{"Verb":"set","Check":{"Node":"n1","CheckID":"c","Type":"session","ExposedPort":0,"PeerName":"","Definition":{{Definition}} } } }]
            """);
        Assert.Equal("missing", reply.Json.GetProperty("Results")[0].GetProperty("KV").GetProperty("Key").GetString());
        await server.CreateSessionAsync("""{"Name":"job"}""");
        JsonElement check = (await server.GetAsync("/v1/health/node/n1")).Json[0];
        Assert.Equal((Definition, "passing"), (check.GetProperty("Definition").GetRawText(), check.GetProperty("Status").GetString()));
    }

    [Theory]
    [InlineData("web.service.dc1.dc.consul", "A", "NOERROR", true)]
    [InlineData("_web._tcp.service.dc1.dc.consul", "SRV", "NOERROR", true)]
    [InlineData("web.service.default.ap.dc1.dc.default.ns.consul", "A", "NOERROR", true)]
    [InlineData("alpha.node.default.ns.consul", "A", "NOERROR", true)]
    [InlineData("dc.consul", "A", "NOERROR", false)]
    [InlineData("ns.dc1.dc.consul", "A", "NOERROR", false)]
    [InlineData("service.default.ns.dc1.dc.consul", "A", "NOERROR", false)]
    [InlineData("virtual.consul", "A", "NOERROR", false)]
    [InlineData("web.service.dc9.dc.consul", "A", "NXDOMAIN", false)]
    [InlineData("web.service.dc1.dc.dc1.dc.consul", "A", "NXDOMAIN", false)]
    [InlineData("web.service.dc1.peer.consul", "A", "NXDOMAIN", false)]
    [InlineData("web.service.group.sg.consul", "A", "NXDOMAIN", false)]
    [InlineData("web.service.other.ns.consul", "A", "NXDOMAIN", false)]
    [InlineData("web.service.default.ns.dc1.consul", "A", "NXDOMAIN", false)]
    public async Task Dns_names_may_have_labeled_pairs(string name, string type, string code, bool hasRecords)
    {
        await using DnsLab lab = await DnsLab.StartAsync();
        DnsMessage response = await lab.QueryAsync(name, type);
        Assert.Equal((code, hasRecords), (response.Code, response.Answers.Length > 0));
    }

    [Theory]
    [InlineData("catalog/register", """{"Node":"n1","Address":"a","Service":{"Kind":"connect-proxy","Service":"p","Port":1,"Proxy":{"DestinationServiceName":"z","Mode":"transparent"}}}""")]
    [InlineData("txn", """[{"Service":{"Verb":"set","Node":"n1","Service":{"Kind":"connect-proxy","Service":"p","Port":1,"Proxy":{"DestinationServiceName":"z","Mode":"transparent"}}}}]""")]
    [InlineData("config", """{"Kind":"proxy-defaults","Name":"global","Mode":"transparent"}""")]
    [InlineData("internal/service-virtual-ip", """{"Service":"web"}""")]
    public async Task Virtual_ips_are_enabled_at_the_first_need(string path, string body)
    {
        await using DnsLab lab = await DnsLab.StartAsync(isEmpty: true);
        await lab.RegisterAsync("""{"Node":"a","Address":"10.0.0.1","Service":{"Service":"web","Port":80,"Connect":{"Native":true}}}""");
        Assert.Equal("NXDOMAIN", (await lab.QueryAsync("web.virtual.consul", "A")).Code);
        Assert.Equal(0, lab.Server.Store.Current.Level);
        Assert.Equal(200, (await lab.Server.PutAsync("/v1/" + path, body)).Status);
        Assert.Equal(["web.virtual.consul. 0 IN A 240.0.0.1"], (await lab.QueryAsync("web.virtual.consul", "A")).Answers);
        Assert.Empty((await lab.QueryAsync("web.virtual.consul", "AAAA")).Answers);
        Assert.Equal("NXDOMAIN", (await lab.QueryAsync("web.virtual.dc2.dc.consul", "A")).Code);
    }

    [Fact]
    public async Task Discovery_chain_shows_virtual_ips_and_wakes_when_they_change()
    {
        await using TestServer server = await TestServer.StartAsync();
        var ca = new CAConfiguration { ClusterId = "11111111-0000-0000-0000-000000000001", Provider = "consul" };
        await server.Commands.ProposeAsync(new CARequest { Op = CARequest.SetConfig, Configuration = ca });
        await server.PutAsync("/v1/config", """{"Kind":"service-resolver","Name":"web"}""");
        Reply before = await server.GetAsync("/v1/discovery-chain/web");
        Assert.DoesNotContain("VirtualIPs", before.Body, StringComparison.Ordinal);
        Task<Reply> blocked = server.GetAsync($"/v1/discovery-chain/web?index={before.Index}");

        Reply assigned = await server.PutAsync("/v1/internal/service-virtual-ip", """{"Service":"web","ManualVIPs":["10.0.0.9"]}""");
        Assert.Equal("""{"Found":true,"UnassignedFrom":null}""", assigned.Body);
        Assert.Equal("""["240.0.0.1"]""", (await blocked).Json.GetProperty("Chain").GetProperty("AutoVirtualIPs").GetRawText());
        JsonElement chain = (await server.GetAsync("/v1/discovery-chain/web")).Json.GetProperty("Chain");
        Assert.Equal("""["10.0.0.9"]""", chain.GetProperty("ManualVirtualIPs").GetRawText());
    }

    [Theory]
    [InlineData("""["1"]""")]
    [InlineData("""["::1"]""")]
    [InlineData("""["1.0.0.1","1.0.0.2","1.0.0.3","1.0.0.4","1.0.0.5","1.0.0.6","1.0.0.7","1.0.0.8","1.0.0.9"]""")]
    public async Task Invalid_manual_virtual_ips_are_rejected(string addresses)
    {
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.PutAsync("/v1/internal/service-virtual-ip", $$"""{"Service":"web","ManualVIPs":{{addresses}}}""");
        Assert.Equal(400, reply.Status);
        Assert.Contains("ManualVIPs: ", reply.Body, StringComparison.Ordinal);
        Assert.False(server.Store.Current.HasVirtualIps);
    }
}
