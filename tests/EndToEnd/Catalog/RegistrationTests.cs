using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests how agent registrations reach the catalog and survive restarts.</summary>
public sealed class RegistrationTests
{
    private const string Service = """{"Name":"NAME","Check":{"CheckID":"alive","TTL":"60s"}}""";

    [Fact]
    public async Task Service_does_not_become_healthy_by_losing_its_check()
    {
        using Agent agent = await Agent.StartAsync();
        (await agent.Api.Put("/v1/agent/service/register", Service.Replace("NAME", "a", StringComparison.Ordinal))).Expect(200);
        AgentResponse second = await agent.Api.Put("/v1/agent/service/register", Service.Replace("NAME", "b", StringComparison.Ordinal));
        Assert.Contains("CheckID \"alive\" of service \"b\" belongs to service \"a\" already", second.Text, StringComparison.Ordinal);
        await AssertCritical(agent, "a");

        await agent.KillAsync();
        string file = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes("alive")));
        await File.WriteAllTextAsync(Path.Combine(agent.DataDir, "checks", file), "{\"Check\":{");
        await agent.RestartAsync();
        await AssertCritical(agent, "a");
    }

    /// <summary>Asserts that the service is in the catalog with its own critical check, and is excluded from passing results.</summary>
    private static async Task AssertCritical(Agent agent, string service)
    {
        await Until.True(async () => (await agent.Api.Get("/v1/agent/checks")).Json.TryGetProperty("alive", out _), "the check");
        await Until.True(async () => (await agent.Api.Get($"/v1/health/checks/{service}")).Json.GetArrayLength() == 1, "the check in the catalog");
        JsonElement check = (await agent.Api.Get($"/v1/health/checks/{service}")).Json[0];
        Assert.Equal("critical", check.GetProperty("Status").GetString());
        Assert.Equal("[]", (await agent.Api.Get($"/v1/health/service/{service}?passing")).Text);
    }
}
