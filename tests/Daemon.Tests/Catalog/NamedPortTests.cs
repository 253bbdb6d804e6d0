using System.Text.Json;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Catalog;

public sealed class NamedPortTests
{
    private const string List = """[{"Name":"metrics","Port":9090,"Default":false},{"Name":"http","Port":8080,"Default":true}]""";
    private const string Ports = $""" "Ports":{List} """;
    private const string NotInMesh = "Ports cannot be used in the service mesh";

    [Theory]
    [InlineData(""" "Ports":[{"Name":" ","Port":1,"Default":true}] """, "a name cannot be empty")]
    [InlineData(""" "Ports":[{"Name":"a","Port":1,"Default":true},{"Name":"a","Port":2}] """, "is used twice")]
    [InlineData(""" "Ports":[{"Name":"a","Port":0,"Default":true}] """, "must be positive")]
    [InlineData(""" "Ports":[{"Name":"a","Port":1}] """, "exactly one port must be the default")]
    [InlineData(""" "Ports":[{"Name":"a","Port":1,"Default":true},{"Name":"b","Port":1,"Default":true}] """, "exactly one port must be the default")]
    [InlineData(Ports + ""","Port":9090""", "Port cannot be set with Ports")]
    [InlineData(Ports + ""","Connect":{"Native":true}""", NotInMesh)]
    [InlineData(Ports + ""","Connect":{"SidecarService":{}}""", NotInMesh)]
    [InlineData(Ports + ""","Kind":"mesh-gateway" """, NotInMesh)]
    [InlineData(""" "Connect":{"SidecarService":{""" + Ports + "}}", NotInMesh)]
    public async Task Invalid_ports_are_rejected_on_every_route(string fields, string error)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        foreach ((string route, string body) in Writes(fields))
        {
            Reply reply = await agent.SendAsync("PUT", "/v1/" + route, body, agent.Manager);
            Assert.True(reply.Status != 200 && reply.Body.Contains(error, StringComparison.Ordinal), $"{route}: {reply.Status} {reply.Body}");
        }
    }

    [Theory]
    [InlineData(Ports + ""","Port":0""")]
    [InlineData(Ports + ""","Port":8080""")]
    public async Task Ports_are_returned_in_their_order_beside_the_default(string fields)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        foreach ((string route, string body) in Writes(fields + ""","Address":"192.0.2.1" """)) await agent.ManageAsync("PUT", "/v1/" + route, body);
        JsonElement local = await ReadAsync("agent/service/local");
        JsonElement[] services = [local, (await ReadAsync("health/service/catalog"))[0].GetProperty("Service"), (await ReadAsync("catalog/node/n1")).GetProperty("Services").GetProperty("txn")];
        Assert.All(services, static service => Assert.Equal((8080, List), (service.GetProperty("Port").GetInt32(), service.GetProperty("Ports").GetRawText())));
        Assert.Equal(8080, local.GetProperty("TaggedAddresses").GetProperty("lan_ipv4").GetProperty("Port").GetInt32());
        Assert.Equal(8080, (await ReadAsync("catalog/service/catalog"))[0].GetProperty("ServicePort").GetInt32());

        await agent.ManageAsync("PUT", "/v1/agent/service/register", Writes(fields.Replace("9090", "9091", StringComparison.Ordinal) + ""","Address":"192.0.2.1" """)[0].Body);
        Assert.NotEqual(local.GetProperty("ContentHash").GetString(), (await ReadAsync("agent/service/local")).GetProperty("ContentHash").GetString());

        async Task<JsonElement> ReadAsync(string path) => (await agent.SendAsync("GET", "/v1/" + path, null, agent.Manager)).Json;
    }

    /// <summary>A Consul agent sees the filled-in port as a difference at each sync.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Repeated_RPC_with_port_0_changes_no_index(int level)
    {
        await using TestServer server = await TestServer.StartAsync();
        var current = server.FindLevelTags;
        server.FindLevelTags = id => current(id)! with { Level = level };
        var request = new RegisterRequest { Node = "far", Address = "192.0.2.1", Service = new() { Service = "web", Ports = [new("http", 8080, true)] } };
        Assert.Null((await server.PortServices.CallAsync(CatalogMethods.Register, request)).Error);
        NodeService first = server.Store.Current.NodeService("far", "web")!;
        Assert.Equal((8080, level == 4), (first.Port, first.Ports is not null));
        Assert.Null((await server.PortServices.CallAsync(CatalogMethods.Register, request)).Error);
        Assert.Equal(first.ModifyIndex, server.Store.Current.NodeService("far", "web")!.ModifyIndex);
    }

    [Fact]
    public void Files_have_ports_with_lowercase_keys()
    {
        const string Service = """service { name = "web" ports = [{ name = "http", port = 80, default = true }, { name = "admin", port = 81 }] """;
        Assert.Equal([new("http", 80, true), new("admin", 81, false)], Assert.Single(ConfigSetup.Server(Service + "}").Config.ServiceDefinitions).Ports!);
        Assert.Contains("Port cannot be set with Ports", ConfigSetup.AssertRejected(Service + "port = 1 }"), StringComparison.Ordinal);
        Assert.Contains("cannot have both socket path", ConfigSetup.AssertRejected(Service + "socket_path = \"/s\" }"), StringComparison.Ordinal);
    }

    private static (string Route, string Body)[] Writes(string fields) =>
    [
        ("agent/service/register", $$"""{"Name":"local",{{fields}} }"""),
        ("catalog/register", $$"""{"Node":"n1","Address":"127.0.0.1","Service":{"Service":"catalog",{{fields}} } }"""),
        ("txn", $$"""[{"Service":{"Verb":"set","Node":"n1","Service":{"Service":"txn",{{fields}} } } }]"""),
    ];
}
