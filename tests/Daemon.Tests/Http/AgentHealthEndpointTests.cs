using System.Text.Json;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Tests.Agent;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class AgentHealthEndpointTests
{
    /// <summary>With this many instances and checks, scanning all checks for each instance would take many seconds.</summary>
    [Fact]
    [Trait("Suite", "Long")]
    public async Task Health_of_thousands_of_instances_is_returned_quickly()
    {
        const int Instances = 6000;
        const string Target = "/v1/agent/health/service/name/web";
        await using AgentApi api = await AgentApi.StartAsync();
        LocalAgent agent = api.Agent.Agent;
        Assert.Null(agent.State.AddCheck(new HealthCheck { CheckId = "node", Name = "node", Status = CheckStatus.Warning }, ""));
        for (int i = 0; i < Instances; i++)
        {
            agent.State.AddService(new NodeService { Id = $"web-{i}", Service = "web" }, "");
            string status = i == 1 ? CheckStatus.Critical : CheckStatus.Passing;
            Assert.Null(agent.State.AddCheck(new HealthCheck { CheckId = $"c-{i}", Name = "c", Status = status, ServiceId = $"web-{i}" }, ""));
        }

        // One fast response is enough: a loaded machine slows down some requests, but a quadratic algorithm slows down all of them.
        await Until.True(async () =>
        {
            long start = TimeProvider.System.GetTimestamp();
            await api.GetAsync(Target);
            return TimeProvider.System.GetElapsedTime(start) < TimeSpan.FromSeconds(4);
        });
        RawResponse response = await api.GetAsync(Target);
        Assert.Equal(503, response.Status);
        using JsonDocument list = JsonDocument.Parse(response.Body);
        Assert.Equal(Instances, list.RootElement.GetArrayLength());
        foreach (JsonElement instance in list.RootElement.EnumerateArray())
        {
            string id = instance.GetProperty("Service").GetProperty("ID").GetString()!;
            string[] checks = [.. instance.GetProperty("Checks").EnumerateArray().Select(static check => check.GetProperty("CheckID").GetString()!)];
            Assert.Equal(["node", id.Replace("web", "c", StringComparison.Ordinal)], checks);
            Assert.Equal(id == "web-1" ? "critical" : "warning", instance.GetProperty("AggregatedStatus").GetString());
        }
    }
}
