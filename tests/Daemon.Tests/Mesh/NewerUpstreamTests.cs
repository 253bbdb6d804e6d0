using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>The upstream lists that newer Consul agents request for transparent proxies.</summary>
public sealed class NewerUpstreamTests
{
    [Fact]
    public async Task Destinations_follow_the_intentions()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.MigrateIntentionsAsync();
        await WriteAsync("""{"Kind":"service-defaults","Name":"plain"}""");
        await WriteAsync("""{"Kind":"service-defaults","Name":"a","Destination":{"Addresses":["192.0.2.1"],"Port":443}}""");
        await WriteAsync("""{"Kind":"service-defaults","Name":"b","Destination":{"Addresses":["192.0.2.2"],"Port":443}}""");
        var first = await server.PortServices.CallAsync(MeshViewMethods.IntentionUpstreamsDestination, new() { ServiceName = "web" });
        Assert.Equal(["a", "b"], first.Value.Select(static service => service.Name));
        var blocked = server.PortServices.CallAsync(
            MeshViewMethods.IntentionUpstreamsDestination, new() { ServiceName = "web", MinQueryIndex = first.Meta.Index });
        await WriteAsync("""{"Kind":"service-intentions","Name":"a","Sources":[{"Name":"web","Action":"deny"}]}""");
        Assert.Equal("b", Assert.Single((await blocked).Value).Name);

        async Task WriteAsync(string entry) => Assert.Equal(200, (await server.PutAsync("/v1/config", entry)).Status);
    }

    [Fact]
    public async Task A_name_with_a_virtual_IP_is_an_upstream_without_instances()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.MigrateIntentionsAsync();
        await WriteAsync("""{"Kind":"service-defaults","Name":"web","Mode":"transparent"}""");
        await WriteAsync("""{"Kind":"service-defaults","Name":"external","Destination":{"Addresses":["192.0.2.1"],"Port":443}}""");
        var first = await server.PortServices.CallAsync(MeshViewMethods.IntentionUpstreams, new() { ServiceName = "web" });
        Assert.Empty(first.Value);
        var blocked = server.PortServices.CallAsync(
            MeshViewMethods.IntentionUpstreams, new() { ServiceName = "web", MinQueryIndex = first.Meta.Index });
        await WriteAsync("""{"Kind":"service-resolver","Name":"alias","Redirect":{"Service":"standby"}}""");
        Assert.Equal("alias", Assert.Single((await blocked.AsTask().WaitAsync(Until.Deadline)).Value).Name);

        await WriteAsync("""{"Kind":"service-intentions","Name":"alias","Sources":[{"Name":"web","Action":"deny"}]}""");
        Assert.Empty((await server.PortServices.CallAsync(MeshViewMethods.IntentionUpstreams, new() { ServiceName = "web" })).Value);

        async Task WriteAsync(string entry) => Assert.Equal(200, (await server.PutAsync("/v1/config", entry)).Status);
    }

    [Fact]
    public async Task Peered_upstreams_have_a_constant_index()
    {
        await using TestServer server = await TestServer.StartAsync();
        var request = new DcSpecificRequest { MinQueryIndex = 1, MaxQueryTime = TimeSpan.FromMilliseconds(20) };
        var result = await server.PortServices.CallAsync(MeshViewMethods.PeeredUpstreams, request);
        Assert.Equal((null, 1UL), (result.Error, result.Meta.Index));
    }
}
