namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests the findings of <c>doctor</c> about the configuration of proxies.</summary>
public sealed class DoctorMeshTests
{
    [Fact]
    public async Task Proxy_that_rejects_its_configuration_is_critical()
    {
        using StubAgent agent = CreateAgent().Respond("GET /v1/agent/metrics", """
            {"Gauges":[{"Name":"consul.xds.server.rejected_resources","Value":1,"Labels":{"proxy":"db-proxy"}},
                       {"Name":"consul.xds.server.rejected_resources","Value":0,"Labels":{"proxy":"web-proxy"}}]}
            """);
        CliRun run = await agent.Run("doctor", "-only=services");
        Assert.StartsWith("CRITICAL  services: the proxy db-proxy on s1 rejects its configuration", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("web-proxy", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stored_value_that_Envoy_rejects_is_a_warning()
    {
        using StubAgent agent = CreateAgent().Respond("GET /v1/config/service-intentions?stale=", """
            [{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"PathRegex":"*"}}]}]}]
            """);
        Assert.Contains(
            "WARNING   settings: service-intentions db has a value that Envoy rejects, so the source is denied: source \"web\": \"*\"",
            (await agent.Run("doctor", "-only=settings")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Permissive_service_is_listed()
    {
        using StubAgent agent = CreateAgent()
            .Respond("GET /v1/config/service-defaults?stale=", """[{"Kind":"service-defaults","Name":"db","MutualTLSMode":"permissive"}]""");
        Assert.Contains(
            "ADVISORY  settings: service-defaults db sets MutualTLSMode to permissive", (await agent.Run("doctor", "-only=settings")).Out,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Skipped_bootstrap_intention_is_critical()
    {
        using StubAgent agent = CreateAgent()
            .Respond("GET /v1/operator/servers", """[{"Report":{}},{"Report":{"SkippedIntentions":["db was skipped"]}}]""");
        CliRun run = await agent.Run("doctor", "-only=settings");
        Assert.Equal(2, run.Exit);
        Assert.StartsWith("CRITICAL  settings: db was skipped. Fix the cause", run.Out, StringComparison.Ordinal);
    }

    private static StubAgent CreateAgent() => new StubAgent { Otherwise = (200, "[]") }
        .Respond("GET /v1/status/leader", "\"10.0.0.1:8300\"")
        .Respond("GET /v1/agent/self", """{"Config":{"NodeName":"s1","Server":true},"DebugConfig":{},"Stats":{}}""");
}
