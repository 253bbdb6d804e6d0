using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>The links between terminating gateways and destinations, and the blocking queries for them.</summary>
public sealed class DestinationLinkTests
{
    private const string Plain = """{"Kind":"service-defaults","Name":"ext"}""";
    private const string WithDestination = """{"Kind":"service-defaults","Name":"ext","Destination":{"Addresses":["a.test"],"Port":443}}""";

    [Theory]
    [InlineData("ext", "ext:")]
    [InlineData("*", "")]
    public async Task Kind_of_a_link_follows_the_entry_and_the_instances(string linked, string withoutDestination)
    {
        await using TestServer server = await TestServer.StartAsync();
        await WriteAsync(server, "config", $$"""{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"{{linked}}"}]}""");
        var query = new Follower<GatewayService>(
            server, MeshViewMethods.GatewayServices, "tgw", static link => $"{link.Service}:{link.ServiceKind}");

        Assert.Equal(withoutDestination, await query.ReadAsync());
        Assert.Equal("ext:destination", await query.WaitAsync("config", WithDestination));
        Assert.Contains("\"ServiceKind\":\"destination\"", (await server.GetAsync("/v1/catalog/gateway-services/tgw")).Body);
        Assert.Equal(withoutDestination, await query.WaitAsync("config", Plain));
        Assert.Equal("ext:destination", await query.WaitAsync("config", WithDestination));
        Assert.Equal("ext:service", await query.WaitAsync("catalog/register", Registration("ext", kind: "")));
    }

    [Fact]
    public async Task Gateways_of_a_destination_follow_the_links_and_the_instances()
    {
        await using TestServer server = await TestServer.StartAsync();
        await WriteAsync(server, "config", """{"Kind":"terminating-gateway","Name":"all","Services":[{"Name":"*"}]}""");
        await WriteAsync(server, "config", """{"Kind":"terminating-gateway","Name":"named","Services":[{"Name":"ext"}]}""");
        await WriteAsync(server, "catalog/register", Registration("all", ServiceKinds.TerminatingGateway));
        var query = new Follower<CheckServiceNode>(server, MeshViewMethods.ServiceGateways, "ext", static gateway => gateway.Service.Service);

        Assert.Equal("", await query.ReadAsync());
        Assert.Equal("all", await query.WaitAsync("config", WithDestination));
        Assert.Equal("named all", await query.WaitAsync("catalog/register", Registration("named", ServiceKinds.TerminatingGateway)));
        Assert.Equal("all", await query.WaitAsync("config", """{"Kind":"terminating-gateway","Name":"named"}"""));
        Assert.Equal("", await query.WaitAsync("config", Plain));
    }

    private static string Registration(string service, string kind) =>
        $$"""{"Node":"external","Address":"192.0.2.1","Service":{"Service":"{{service}}","Kind":"{{kind}}","Port":1} }""";

    private static async Task WriteAsync(TestServer server, string path, string body) =>
        Assert.Equal(200, (await server.PutAsync($"/v1/{path}", body)).Status);

    /// <summary>Repeats a query with the index of its last reply.</summary>
    private sealed class Follower<T>(
        TestServer server, ServiceMethod<ServiceSpecificRequest, IReadOnlyList<T>> method, string name, Func<T, string> describe)
    {
        private ulong _index;

        public async Task<string> ReadAsync()
        {
            var request = new ServiceSpecificRequest { ServiceName = name, ServiceKind = ServiceKinds.TerminatingGateway, MinQueryIndex = _index };
            RpcResult<IReadOnlyList<T>> reply = await server.PortServices.CallAsync(method, request);
            Assert.True(reply.Error is null && reply.Meta.Index > _index, reply.Error);
            _index = reply.Meta.Index;
            return string.Join(' ', reply.Value.Select(describe));
        }

        /// <summary>Returns the reply of a blocking query that the write ends.</summary>
        public async Task<string> WaitAsync(string path, string body)
        {
            Task<string> blocked = ReadAsync();
            await WriteAsync(server, path, body);
            return await blocked.WaitAsync(TimeSpan.FromSeconds(30));
        }
    }
}
