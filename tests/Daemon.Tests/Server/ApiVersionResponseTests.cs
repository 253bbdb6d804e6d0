using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>The responses for missing objects that client libraries depend on.</summary>
public sealed class ApiVersionResponseTests
{
    [Theory]
    [InlineData("1.10", 500, "null")]
    [InlineData("1.21", 404, "[]")]
    public async Task A_malformed_session_ID_and_a_gateway_without_services_follow_the_version(string version, int renewal, string links)
    {
        await using TestServer server = await TestServer.StartAsync(new HttpOptions { ApiVersion = ApiVersion.Find(version)! });
        Assert.Equal(renewal, (await server.PutAsync("/v1/session/renew/0", "")).Status);
        Assert.Equal(links, (await server.GetAsync("/v1/catalog/gateway-services/none")).Body.Trim());
    }

    [Fact]
    public async Task A_missing_object_has_an_index()
    {
        await using TestServer server = await TestServer.StartAsync();
        string[] paths = ["kv/x", "coordinate/node/x", "query/x/execute", "query/x/explain"];
        foreach (string path in paths)
        {
            Reply reply = await server.GetAsync("/v1/" + path);
            Assert.Equal((path, 404, true), (path, reply.Status, reply.Headers.Contains("X-Consul-Index")));
        }
    }
}
