using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>Config files, the agent API and the catalog apply the same metadata rules.</summary>
public sealed class MetadataRuleTests : IAsyncLifetime
{
    private const string Reserved = "Key prefix 'consul-' is reserved for internal use";

    private AgentApi _api = null!;

    public async ValueTask InitializeAsync() => _api = await AgentApi.StartAsync();

    public async ValueTask DisposeAsync() => await _api.DisposeAsync();

    [Theory]
    [InlineData("mesh-gateway", "consul-wan-federation", null)]
    [InlineData("mesh-gateway", "consul-other", Reserved)]
    [InlineData("terminating-gateway", "consul-wan-federation", Reserved)]
    [InlineData("", "consul-wan-federation", Reserved)]
    [InlineData("", "a b", "Key contains invalid characters")]
    [InlineData("", "rack", null)]
    public async Task Reserved_key_is_for_mesh_gateways_only(string kind, string key, string? error)
    {
        string? expected = error is null ? null : $"Couldn't load metadata pair ('{key}', '1'): {error}";
        string file = $$"""service { name = "gw", kind = "{{kind}}", port = 443, meta = { "{{key}}" = "1" } }""";
        string body = $$$"""{"Name":"gw","Kind":"{{{kind}}}","Port":443,"Meta":{"{{{key}}}":"1"}}""";
        RawResponse response = await _api.PutAsync("/v1/agent/service/register", body);
        Assert.Equal(expected, ServiceMeta.Check(kind, Storage.Records.SortedMap<string>.Create([new(key, "1")])));
        if (expected is null)
        {
            Assert.Equal(200, response.Status);
            Assert.Equal("1", ConfigSetup.Server(file).Config.ServiceDefinitions[0].Meta![0].Value);
            return;
        }

        Assert.Equal((400, $"Invalid Service Meta: {expected}"), (response.Status, response.Body));
        Assert.Equal($"1 error occurred:\n\t* invalid meta for service gw: {expected}\n\n", ConfigSetup.AssertRejected(file));
    }
}
