using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>The responses of the agent endpoints that depend on <c>api_version</c>.</summary>
public sealed class ApiVersionEndpointTests
{
    private const string UnknownCheck = "404 Unknown check ID \"x\". Ensure that the check ID is passed, not the check name.";
    private const string UnknownService = "404 Unknown service ID \"x\". Ensure that the service ID is passed, not the service name.";

    [Theory]
    [InlineData("PUT", "check/pass/x", "500 CheckID \"x\" does not have associated TTL", UnknownCheck)]
    [InlineData("PUT", "check/deregister/x", "200 ", UnknownCheck)]
    [InlineData("PUT", "service/deregister/x", "200 ", UnknownService)]
    [InlineData("PUT", "service/maintenance/x?enable=true", "404 No service registered with ID \"x\"", UnknownService)]
    [InlineData("PUT", "check/pass/known", "200 ", "200 ")]
    [InlineData("PUT", "check/deregister/known", "200 ", "200 ")]
    [InlineData("PUT", "service/deregister/web", "200 ", "200 ")]
    [InlineData("GET", "monitor?loglevel=z", "400 Bad request: Unknown log level: z", "400 Unknown log level: z")]
    [InlineData("GET", "health/service/id/", "500 Bad request: Missing serviceID", "400 Missing serviceID")]
    [InlineData(
        "GET", "version", """200 {"SHA":"","BuildDate":"2022-07-13T00:00:00Z","HumanVersion":"1.10.12","FIPS":""}""",
        """200 {"SHA":"","BuildDate":"2025-08-13T00:00:00Z","HumanVersion":"1.21.4","FIPS":""}""")]
    public async Task Response_depends_on_the_version(string method, string path, string older, string newer)
    {
        foreach ((ApiVersion version, string expected) in new[] { (ApiVersion.V110, older), (ApiVersion.V121, newer) })
        {
            await using AgentApi api = await StartAsync(version);
            await api.PutAsync("/v1/agent/service/register", """{"Name":"web","Check":{"CheckID":"known","TTL":"1h"}}""");
            RawResponse response = await api.Server.SendRawAsync(method, "/v1/agent/" + path, "");
            Assert.Equal(expected, $"{response.Status} {response.Body}");
        }
    }

    [Theory]
    [InlineData("1.10", 500)]
    [InlineData("1.21", 404)]
    public async Task Status_of_a_check_for_an_unknown_service_depends_on_the_version(string version, int status)
    {
        await using AgentApi api = await StartAsync(ApiVersion.Find(version)!);
        RawResponse response =
            await api.Server.SendRawAsync("PUT", "/v1/agent/check/register", """{"Name":"c","TTL":"1m","ServiceID":"x"}""");
        Assert.Equal((status, "ServiceID \"x\" does not exist"), (response.Status, response.Body));
    }

    [Fact]
    public async Task Content_hash_equals_that_of_Consul_1_21()
    {
        await using AgentApi api = await StartAsync(ApiVersion.V121);
        await api.PutAsync("/v1/agent/service/register", """{"Name":"foo","Tags":["bar","baz"],"Port":8000}""");
        Assert.Equal("3e352f348d44f7eb", (await api.GetAsync("/v1/agent/service/foo")).Header("X-Consul-Contenthash"));
    }

    [Theory]
    [InlineData(false, -1)]
    [InlineData(true, 8503)]
    public async Task Closed_gRPC_port_is_reported_only_if_it_is_configured(bool isConfigured, int reported)
    {
        await using AgentApi api = await AgentApi.StartAsync(
            config => config with { Ports = config.Ports with { GrpcTls = 8503, GrpcTlsIsConfigured = isConfigured } });
        Assert.Contains($"\"GRPCTLSPort\":{reported},", (await api.GetAsync("/v1/agent/self")).Body, StringComparison.Ordinal);
    }

    private static async Task<AgentApi> StartAsync(ApiVersion version)
    {
        AgentApi api = await AgentApi.StartAsync(config => config with { ApiVersion = version });
        Assert.Null(api.Agent.Host.Load());
        return api;
    }
}
