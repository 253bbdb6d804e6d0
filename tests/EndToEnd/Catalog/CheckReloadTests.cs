using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests health checks during repeated configuration reloads.</summary>
public sealed class CheckReloadTests
{
    [Fact]
    public async Task Reloads_do_not_reset_the_failure_count()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = """
                {"check":{"id":"c","name":"c","tcp":"127.0.0.1:1","interval":"1s","status":"passing","failures_before_critical":3}}
                """,
        });
        await Until.True(
            async () =>
            {
                await agent.Api.Put("/v1/agent/reload", "");
                return (await agent.Api.Get("/v1/agent/checks")).Json.GetProperty("c").GetProperty("Status").GetString() == "critical";
            },
            "three failures in a row");
    }
}
