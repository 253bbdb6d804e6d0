using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The registrations of an agent with <c>api_version = "1.21"</c>.</summary>
public sealed class NewerRegistrationTests
{
    [Theory]
    [InlineData("1.10", "")]
    [InlineData("1.21", "1m0s")]
    public async Task Check_of_a_service_reports_its_interval(string version, string interval)
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = $$"""{"api_version":"{{version}}"}""" });
        string service = $$"""{"Name":"web","Check":{"TCP":"127.0.0.1:{{agent.ServerPort}}","Interval":"1m"} }""";
        (await agent.Api.Put("/v1/agent/service/register", service)).Expect(200);
        await Until.True(async () => (await agent.Api.Get("/v1/health/checks/web")).Json.GetArrayLength() == 1, "the check");
        JsonElement check = (await agent.Api.Get("/v1/health/checks/web")).Json[0];
        Assert.Equal((interval, ""), (check.GetProperty("Interval").GetString(), check.GetProperty("Timeout").GetString()));
    }

    [Fact]
    public async Task Agent_removes_the_locality_that_it_no_longer_has()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"api_version":"1.21","locality":{"region":"eu"}}""" });
        await Until.True(HasLocalityAsync, "the locality");
        await agent.KillAsync();
        await File.WriteAllTextAsync(agent.ConfigFile, """{"api_version":"1.21"}""");
        await agent.RestartAsync();
        await Until.True(async () => !await HasLocalityAsync(), "no locality");

        async Task<bool> HasLocalityAsync() => (await agent.Api.Get("/v1/catalog/nodes")).Expect(200).Text.Contains("Locality", StringComparison.Ordinal);
    }
}
