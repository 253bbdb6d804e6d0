using Consul.Fast.Daemon.Tests.Cli;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class UsageTests
{
    private const string Usage = """
        {"Usage":{"dc1":{"Services":3,"ServiceInstances":4,"ConnectServiceInstances":{"api-gateway":0,"connect-native":1,"connect-proxy":1,
        "ingress-gateway":0,"mesh-gateway":0,"terminating-gateway":0},"BillableServiceInstances":2,"Nodes":2}}}
        """;

    [Fact]
    public async Task Usage_counts_instances_by_kind_and_blocks()
    {
        await using TestServer server = await StartAsync();
        Reply first = await server.GetAsync("/v1/operator/usage");
        string metadata = $$"""
            ,"Index":{{first.Index}},"LastContact":0,"KnownLeader":true,"ConsistencyLevel":"leader","NotModified":false,"Backend":0
            ,"ResultsFilteredByACLs":false}
            """;
        Assert.Equal((Usage[..^1] + metadata).ReplaceLineEndings(""), first.Body.Trim());
        Task<Reply> blocked = server.GetAsync($"/v1/operator/usage?index={first.Index}");
        await RegisterAsync(server, """{"Service":"db"}""");
        Assert.Contains("\"BillableServiceInstances\":3", (await blocked).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Global_usage_leaves_out_an_unreachable_datacenter()
    {
        await using TestServer server = await StartAsync();
        server.KnownDatacenters = ["dc1", "dc2"];
        Reply usage = await server.GetAsync("/v1/operator/usage?global");
        Assert.StartsWith(Usage[..^1].ReplaceLineEndings("") + ",", usage.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Overview_rates_instances_by_their_own_checks()
    {
        await using TestServer server = await StartAsync();
        await server.PutAsync("/v1/catalog/register", """
            {"Node":"n2","Address":"10.0.0.2","Checks":[{"Name":"disk","Status":"critical"},{"Name":"up","Status":"warning","ServiceID":"w1"}]}
            """);
        string body = (await server.GetAsync("/v1/internal/ui/catalog-overview")).Body;
        Assert.StartsWith("""{"Nodes":[{"Total":2,"Passing":1,"Warning":0,"Critical":1}],""", body, StringComparison.Ordinal);
        Assert.Contains("""{"Name":"web","Total":2,"Passing":1,"Warning":1,"Critical":0}""", body, StringComparison.Ordinal);
        Assert.Contains("""{"Name":"disk","Total":1,"Passing":0,"Warning":0,"Critical":1}""", body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_prints_the_requested_tables()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/operator/usage", Usage).Respond("GET /v1/operator/usage?global=", Usage);
        Assert.Equal(
            "Billable Service Instances Total: 2\ndc1 Billable Service Instances: 2\n\n"
            + "Billable Services\nServices  Service instances\n3         2\n\nNodes\nDatacenter  Count\ndc1         2\n",
            (await agent.Run("operator", "usage", "instances", "-billable")).Out);
        Assert.StartsWith(
            "Connect Services\nDatacenter  Type                 Service instances\ndc1         api-gateway          0\n",
            (await agent.Run("operator", "usage", "instances", "-connect", "-all-datacenters")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task List_peers_shows_how_far_followers_trail()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/operator/raft/configuration", """
            {"Servers":[{"Node":"a","Leader":true,"LastIndex":9},{"Node":"b","LastIndex":6},{"Node":"c","LastIndex":10}]}
            """);
        Assert.Matches(@"Trails Leader By\na .* 9 +-\nb .* 6 +3 commits\nc .* 10 +0 commits\n", (await agent.Run("operator", "raft", "list-peers")).Out);
    }

    private static async Task<TestServer> StartAsync()
    {
        TestServer server = await TestServer.StartAsync();
        await RegisterAsync(server, """{"Service":"consul"}""");
        await RegisterAsync(server, """{"ID":"w1","Service":"web"}""");
        await RegisterAsync(server, """{"ID":"w2","Service":"web","Connect":{"Native":true}}""");
        await RegisterAsync(server, """{"Kind":"connect-proxy","Service":"p","Port":1,"Proxy":{"DestinationServiceName":"web"}}""");
        return server;
    }

    private static async Task RegisterAsync(TestServer server, string service) => Assert.Equal(
        200, (await server.PutAsync("/v1/catalog/register", $$"""{"Node":"n2","Address":"10.0.0.2","Service":{{service}}}""")).Status);
}
