using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Tests.Http;

namespace Consul.Fast.Daemon.Tests.Agent;

public sealed class AgentTokenEndpointTests : IAsyncLifetime
{
    private AgentApi _api = null!;

    public async ValueTask InitializeAsync() =>
        _api = await AgentApi.StartAsync(static config => config with { Acl = new AclConfig { Enabled = true } });

    public async ValueTask DisposeAsync() => await _api.DisposeAsync();

    [Theory]
    [InlineData("default")]
    [InlineData("acl_token")]
    public async Task Sets_and_clears_the_default_token(string name)
    {
        Assert.Equal((200, ""), await PutAsync(name, """{"Token":"x"}"""));
        Assert.Equal("x", _api.Agent.Host.Tokens.User);
        Assert.Equal((200, ""), await PutAsync(name, """{"Token":""}"""));
        Assert.Equal("", _api.Agent.Host.Tokens.User);
    }

    [Theory]
    [InlineData("zz", """{"Token":"x"}""", 404, "Token \"zz\" is unknown")]
    [InlineData("", """{"Token":"x"}""", 404, "Token \"\" is unknown")]
    [InlineData("default", "x", 400, "Request decode failed: invalid character 'x' looking for beginning of value")]
    [InlineData("default", "", 400, "Request decode failed: EOF")]
    [InlineData("default", """{"Foo":1}""", 400, "Request decode failed: json: unknown field \"Foo\"")]
    public async Task Rejects_invalid_requests(string name, string body, int status, string response) => Assert.Equal((status, response), await PutAsync(name, body));

    private async Task<(int Status, string Body)> PutAsync(string name, string body)
    {
        RawResponse response = await _api.PutAsync("/v1/agent/token/" + name, body);
        return (response.Status, response.Body);
    }
}
