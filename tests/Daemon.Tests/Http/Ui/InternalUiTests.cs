using System.Text.Json;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Http.Ui;

/// <summary>
/// Tests the web UI endpoints that also exist in Consul. The expected bodies are Consul's responses for the same registrations.
/// </summary>
public sealed class InternalUiTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await Register("""
            {"Node":"a1","Address":"10.0.0.1","Service":{"ID":"w1","Service":"web","Tags":["b","a"],"Meta":{"external-source":"k8s"},"Port":80},
             "Checks":[{"CheckID":"nc","Name":"node","Status":"passing"},{"CheckID":"c1","Name":"c","ServiceID":"w1","Status":"critical"}]}
            """);
        await Register("""
            {"Node":"a1","Address":"10.0.0.1","Service":{"ID":"w2","Service":"web","Tags":["c","a"]},
             "Check":{"CheckID":"c2","Name":"c","ServiceID":"w2","Status":"warning"}}
            """);
        await Register("""
            {"Node":"a0","Address":"10.0.0.1","Service":{"ID":"w2p","Service":"web-sidecar-proxy","Kind":"connect-proxy","Port":9,
             "Proxy":{"DestinationServiceName":"web","Mode":"transparent"}},"Check":{"CheckID":"c2","Name":"c","ServiceID":"w2p","Status":"passing"}}
            """);
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Services_are_summarized()
    {
        Assert.Equal(
            """
            [{"Name":"web","Datacenter":"dc1","Tags":["a","b","c"],"Nodes":["a1","a1"],"ExternalSources":["k8s"],"InstanceCount":2,
            "ChecksPassing":2,"ChecksWarning":1,"ChecksCritical":1,"GatewayConfig":{},"TransparentProxy":true,"ConnectedWithProxy":true,
            "ConnectedWithGateway":false},
            {"Kind":"connect-proxy","Name":"web-sidecar-proxy","Datacenter":"dc1","Tags":null,"Nodes":["a0"],"ExternalSources":null,
            "InstanceCount":1,"ChecksPassing":1,"ChecksWarning":0,"ChecksCritical":0,"GatewayConfig":{},"TransparentProxy":false,
            "ConnectedWithProxy":false,"ConnectedWithGateway":false}]
            """.Replace("\n", "", StringComparison.Ordinal),
            (await _server.GetAsync("/v1/internal/ui/services")).Body);
        Assert.Equal(
            """
            [{"Name":"web","Tags":["a","b","c"],"InstanceCount":2,"ChecksPassing":2,"ChecksWarning":1,"ChecksCritical":1,
            "Failing":{"Critical":1,"Warning":1,"Nodes":["a1"]}},
            {"Kind":"connect-proxy","Name":"web-sidecar-proxy","InstanceCount":1,"ChecksPassing":1}]
            """.Replace("\n", "", StringComparison.Ordinal),
            (await _server.GetAsync("/v1/internal/ui/services?summary")).Body);
        JsonElement found = (await _server.GetAsync("/v1/internal/ui/services?filter=Service.Port==80")).Json;
        Assert.Equal((1, 1), (found.GetArrayLength(), found[0].GetProperty("InstanceCount").GetInt32()));
        Assert.Equal("[]", (await _server.GetAsync("/v1/internal/ui/services?filter=Service.Port==81")).Body);
    }

    [Fact]
    public async Task Critical_node_check_fails_every_instance_on_the_node()
    {
        await Register("""{"Node":"a1","Address":"10.0.0.1","Check":{"CheckID":"nc","Name":"node","Status":"critical"}}""");
        Assert.Equal(
            """{"Critical":2,"Warning":0,"Nodes":["a1"],"FailedNodes":["a1"]}""",
            (await _server.GetAsync("/v1/internal/ui/services?summary")).Json[0].GetProperty("Failing").GetRawText());
    }

    /// <summary>A <c>?pretty</c> response is built from scratch, while a compact response is updated from the previous one.</summary>
    [Fact]
    public async Task Incrementally_updated_list_equals_a_rebuilt_list()
    {
        var random = new Random(18);
        string Any(params string[] all) => all[random.Next(all.Length)];
        for (int step = 0; step < 300; step++)
        {
            string node = Any("a0", "a1", "B_", "bc"), id = Any("w1", "X", "y"), name = Any("web", "Web", "db", "é", "gate");
            string kind = Any("", "", $$""" "Kind":"connect-proxy","Proxy":{"DestinationServiceName":"{{Any("web", "db", "none")}}"}, """);
            (string path, string body) = random.Next(10) switch
            {
                < 3 => ("catalog/deregister", $$"""{"Node":"{{node}}","ServiceID":"{{Any(id, id, "")}}"}"""),
                3 => ("config", $$"""{"Kind":"terminating-gateway","Name":"gate","Services":[{{Any("", "{\"Name\":\"db\"}")}}]}"""),
                _ => ("catalog/register", $$"""
                    {"Node":"{{node}}","Address":"10.0.0.1","Service":{ {{kind}} "ID":"{{id}}","Service":"{{name}}","Port":{{Any("80", "81")}},"Tags":["{{Any("a", "b")}}"]},
                     "Check":{"CheckID":"{{id}}","Name":"c","ServiceID":"{{Any(id, "")}}","Status":"{{Any("passing", "warning", "critical")}}"} }
                    """),
            };
            Assert.Equal(200, (await _server.PutAsync("/v1/" + path, body)).Status);
            string requested = step % 4 == 3
                ? "/v1/internal/ui/nodes?summary" + Any("", "", "&filter=Node!=a0")
                : "/v1/internal/ui/services?" + Any("summary", "stale") + Any("", "", "", "&filter=Service.Port==80");
            JsonElement recreated = (await _server.GetAsync(requested + "&pretty")).Json, cached = (await _server.GetAsync(requested)).Json;
            Assert.True(JsonElement.DeepEquals(recreated, cached), $"step {step}: {recreated}\n{cached}");
        }
    }

    [Fact]
    public async Task Nodes_include_their_services_and_checks_or_counts()
    {
        JsonElement nodes = (await _server.GetAsync("/v1/internal/ui/nodes")).Json;
        Assert.Equal(["a0", "a1"], nodes.EnumerateArray().Take(2).Select(static node => node.GetProperty("Node").GetString()));
        Assert.Equal((2, 3), (nodes[1].GetProperty("Services").GetArrayLength(), nodes[1].GetProperty("Checks").GetArrayLength()));
        Assert.Equal(
            """{"ID":"","Node":"a1","Address":"10.0.0.1","TaggedAddresses":null,"Meta":null,"ServiceCount":2,"ChecksPassing":1,"ChecksWarning":1,"ChecksCritical":1}""",
            (await _server.GetAsync("/v1/internal/ui/nodes?summary")).Json[1].GetRawText());
    }

    [Fact]
    public async Task Single_node_matches_its_list_entry()
    {
        JsonElement nodes = (await _server.GetAsync("/v1/internal/ui/nodes")).Json;
        Assert.Equal(nodes[1].GetRawText(), (await _server.GetAsync("/v1/internal/ui/node/a1")).Body);
        Assert.Equal((404, ""), Create(await _server.GetAsync("/v1/internal/ui/node/none")));
        Assert.Equal((400, "Missing node name"), Create(await _server.GetAsync("/v1/internal/ui/node/")));
    }

    [Theory]
    [InlineData("history")]
    [InlineData("outages")]
    public async Task History_requires_the_ui_to_be_enabled(string endpoint) =>
        Assert.Equal((404, "The web UI is not enabled"), Create(await _server.GetAsync("/v1/internal/ui/" + endpoint)));

    private static (int Status, string Body) Create(Reply reply) => (reply.Status, reply.Body);

    private async Task Register(string body) => Assert.Equal((200, "true"), Create(await _server.PutAsync("/v1/catalog/register", body)));
}
