using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>The writer of a config entry is told about settings that have no effect.</summary>
public sealed class EntryWarningTests
{
    [Theory]
    [InlineData("""{"Kind":"exported-services","Name":"default"}""", null)]
    [InlineData("""{"Kind":"mesh","Peering":{"PeerThroughMeshGateways":true}}""", null)]
    [InlineData("""{"Kind":"service-resolver","Name":"a","Redirect":{"Service":"a","Peer":"east"}}""", null)]
    [InlineData(
        """{"Kind":"proxy-defaults","Name":"global","EnvoyExtensions":[{"Name":"builtin/lua"}]}""",
        "config entry proxy-defaults/global has EnvoyExtensions, which are not supported: "
        + "proxies omit the listeners that an extension might restrict")]
    [InlineData("""{"Kind":"proxy-defaults","Name":"global","AccessLogs":{"Enabled":true},"MutualTLSMode":"strict"}""", null)]
    [InlineData(
        """{"Kind":"jwt-provider","Name":"a","JSONWebKeySet":{"Local":{"Filename":"k"}}}""",
        "config entry jwt-provider/a: intentions accept none of its tokens, because it has no Issuer")]
    [InlineData("""{"Kind":"jwt-provider","Name":"a","Issuer":"sso","JSONWebKeySet":{"Local":{"Filename":"k"}}}""", null)]
    [InlineData("""{"Kind":"service-defaults","Name":"a","MaxInboundConnections":5}""", null)]
    public async Task Only_a_successful_write_of_an_inactive_setting_has_a_warning(string entry, string? expected)
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/config", """{"Kind":"tcp-route","Name":"raises-the-state-level"}""");
        Assert.Equal(("false", null), await WriteAsync("?cas=999"));
        Assert.Equal(("true", expected), await WriteAsync(""));

        // An unchanged entry causes no Raft write, but has the same warning.
        Assert.Equal(("true", expected), await WriteAsync(""));

        async Task<(string Body, string? Warning)> WriteAsync(string query)
        {
            Reply reply = await server.PutAsync("/v1/config" + query, entry);
            return (reply.Body.Trim(), reply.Header(HttpExchange.WarningHeader));
        }
    }
}
