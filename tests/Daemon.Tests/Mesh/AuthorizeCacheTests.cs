using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Mesh;

public sealed class AuthorizeCacheTests
{
    [Theory]
    [InlineData(true, "HIT")]
    [InlineData(false, null)]
    public async Task Authorize_honors_use_cache(bool usesCache, string? second)
    {
        await using TestServer server = await TestServer.StartAsync(new HttpOptions { Http = new HttpConfig { UseCache = usesCache } });
        byte[] body = """{"Target":"db","ClientCertURI":"spiffe://x.consul/ns/default/dc/dc1/svc/web"}"""u8.ToArray();
        await server.SendAsync(HttpMethod.Post, "/v1/agent/connect/authorize", body);
        Reply reply = await server.SendAsync(HttpMethod.Post, "/v1/agent/connect/authorize", body);
        Assert.Equal((true, second), (reply.Json.GetProperty("Authorized").GetBoolean(), reply.Header("X-Cache")));
    }
}
