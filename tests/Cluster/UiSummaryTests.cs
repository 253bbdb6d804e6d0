using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>The web UI's lists through a client agent, which receives them from a server as finished JSON.</summary>
public sealed class UiSummaryTests
{
    [Fact]
    public Task Summaries_equal_those_that_the_agent_builds_from_a_dump() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent client = await cluster.StartClientAsync(await cluster.StartServersAsync(1));
        foreach (string status in (string[])["passing", "critical"])
        {
            (await client.Api.Put("/v1/catalog/register", $$"""
                {"Node":"n1","Address":"10.0.0.1","Service":{"Service":"web"},"Check":{"Name":"c","ServiceID":"web","Status":"{{status}}"} }
                """)).Expect(200);
            await AssertSummaryAsync(client, "/v1/internal/ui/nodes?summary&filter=Node==n1", status);
            await AssertSummaryAsync(client, "/v1/internal/ui/services?summary&filter=Service.Service==web", status);
        }
    });

    private static async Task AssertSummaryAsync(ClusterAgent client, string path, string status)
    {
        JsonElement summary = (await client.Api.Get(path)).Expect(200).Json;
        JsonElement fromDump = (await client.Api.Get($"{path}&pretty")).Expect(200).Json;
        Assert.True(JsonElement.DeepEquals(fromDump, summary), $"{fromDump}\n{summary}");
        Assert.Equal(1, Assert.Single(summary.EnumerateArray()).GetProperty(status == "passing" ? "ChecksPassing" : "ChecksCritical").GetInt32());
    }
}
