using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Newer agents rely on the server to filter out unhealthy instances.</summary>
public sealed class HealthFilterTests
{
    [Theory]
    [InlineData(0, "passing warning critical")]
    [InlineData(1, "passing warning")]
    [InlineData(2, "passing")]
    public async Task Instances_are_dropped_by_any_of_their_checks(int type, string expected)
    {
        await using TestServer server = await TestServer.StartAsync();
        foreach (string status in new[] { "passing", "warning", "critical" })
        {
            await server.PutAsync(
                "/v1/catalog/register",
                $$$"""
                {"Node":"{{{status}}}","Address":"10.0.0.1","Service":{"Service":"web"},"Checks":[
                {"CheckID":"node","Status":"{{{status}}}"},{"CheckID":"own","Status":"passing","ServiceID":"web"}]}
                """);
        }

        RpcResult<IReadOnlyList<CheckServiceNode>> found = await server.PortServices.CallAsync(
            HealthMethods.ServiceNodes, new ServiceSpecificRequest { Datacenter = "dc1", ServiceName = "web", HealthFilterType = type });
        Assert.Equal(expected.Split(' ').Order(), found.Value.Select(static instance => instance.Node.Name));
    }
}
