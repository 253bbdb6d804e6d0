using System.Text.Json;
using Consul.Fast.Cluster.Tests.Faults;

namespace Consul.Fast.Cluster.Tests.AntiEntropy;

/// <summary>Changes the services and checks of one agent at random, and compares them with the catalog.</summary>
internal sealed class RandomRegistrations(VirtualCluster cluster, ClusterAgent agent, int seed)
{
    private const int Services = 4, Changes = 16;

    private readonly Random _random = new(seed);

    /// <summary>Makes changes in the first part of a period. The rest is quiet, because each change would start another sync.</summary>
    public async Task ChangeAsync(double seconds)
    {
        Task period = cluster.Delay(TimeSpan.FromSeconds(seconds));
        double active = Math.Min(seconds, _random.Between(6, 12));
        for (int i = 0; i < Changes; i++)
        {
            // The response waits for a sync, and is an error for an unknown ID. Only the agent's resulting state matters.
            _ = SendAsync($"web-{_random.Next(Services)}");
            await cluster.Delay(TimeSpan.FromSeconds(active / Changes));
        }

        await period;
    }

    /// <summary>Waits until a write through the agent succeeds, and from then on for the catalog.</summary>
    public async Task ExpectConvergenceAsync(TimeSpan limit)
    {
        await cluster.PutAsync(agent, "reachable", $"{agent} {cluster.Elapsed}");
        TimeSpan end = cluster.Elapsed + limit;
        while (await FindDifferenceAsync() is { } difference)
        {
            Assert.True(cluster.Elapsed < end, difference);
            await cluster.Delay(TimeSpan.FromMilliseconds(500));
        }
    }

    private static string Describe(JsonElement services, IEnumerable<JsonElement> checks) => string.Join(", ", services.EnumerateObject()
        .Where(static service => service.Name != "consul").Select(static service => $"{service.Name}:{service.Value.GetProperty("Port")}")
        .Concat(checks.Where(static check => check.GetProperty("CheckID").GetString() != "serfHealth")
            .Select(static check => $"{check.GetProperty("CheckID")} {check.GetProperty("Status")}"))
        .Order(StringComparer.Ordinal));

    private Task<AgentResponse> SendAsync(string id) => _random.Next(8) switch
    {
        0 => agent.Api.Put($"/v1/agent/service/deregister/{id}"),
        1 => agent.Api.Put($"/v1/agent/service/maintenance/{id}?enable={_random.Pick(["true", "false"])}"),
        2 => agent.Api.Put($"/v1/agent/maintenance?enable={_random.Pick(["true", "false"])}"),
        3 or 4 => agent.Api.Put($"/v1/agent/check/{_random.Pick(["pass", "warn", "fail"])}/service:{id}"),
        _ => agent.Api.Put(
            "/v1/agent/service/register", $$"""{"Name":"web","ID":"{{id}}","Port":{{_random.Next(1, 9999)}},"Check":{"TTL":"1h"} }"""),
    };

    private async Task<string?> FindDifferenceAsync()
    {
        AgentResponse node = await agent.Api.Get($"/v1/catalog/node/{agent}"), checks = await agent.Api.Get($"/v1/health/node/{agent}");
        if (node is not { Status: 200, Json.ValueKind: JsonValueKind.Object } || checks.Status != 200)
            return $"the catalog returns {node.Text} for {agent}";
        string catalog = Describe(node.Json.GetProperty("Services"), checks.Json.EnumerateArray());
        string local = Describe(
            (await agent.Api.Get("/v1/agent/services")).Json,
            (await agent.Api.Get("/v1/agent/checks")).Json.EnumerateObject().Select(static check => check.Value));
        return catalog == local ? null : $"{agent} has [{local}], but the catalog has [{catalog}]";
    }
}
