using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary><c>/v1/agent/top</c> distinguishes waiting from latency, and a forwarding server from a client.</summary>
public sealed class TopReportTests
{
    [Fact]
    public Task Blocking_queries_are_counted_without_their_wait() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1))[0];
        Task<AgentResponse>[] waiting = [.. Enumerable.Range(0, 3).Select(_ => WatchAsync(server, "20s"))];
        Task<AgentResponse> expiring = WatchAsync(server, "2s");

        JsonElement report = await SampleAsync(server);

        Assert.Equal(
            """{"Name":"GET /v1/kv/key","Requests":1,"Milliseconds":0,"Blocking":1}""",
            Assert.Single(report.GetProperty("Paths").EnumerateArray()).GetRawText());
        JsonElement watchers = Assert.Single(report.GetProperty("Watchers").EnumerateArray());
        Assert.Equal(("GET /v1/kv/", 3), (watchers.GetProperty("Request").GetString(), watchers.GetProperty("Waiting").GetInt32()));
        await Task.WhenAll([expiring, .. waiting]);
        Assert.Empty((await SampleAsync(server)).GetProperty("Watchers").EnumerateArray());
    });

    [Fact]
    public Task RPCs_of_a_follower_name_that_server() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent leader = await cluster.FindLeaderAsync((await cluster.StartServersAsync(2))[0]);
        ClusterAgent follower = cluster.FindFollower(leader);
        Task<AgentResponse> waiting = WatchAsync(follower, "20s");
        Task<JsonElement> sampling = SampleAsync(leader);
        await cluster.Delay(TimeSpan.FromSeconds(1));
        (await follower.Api.Put("/v1/kv/other")).Expect(200);

        JsonElement report = await sampling;

        JsonElement client = Assert.Single(report.GetProperty("Clients").EnumerateArray());
        Assert.Equal(($"{follower.Address}", follower.Name), (client.GetProperty("Name").GetString(), client.GetProperty("Server").GetString()));
        Assert.Equal(
            $$"""[{"Client":"{{follower.Address}}","Request":"KVS.Get","Waiting":1,"Server":"{{follower.Name}}"}]""",
            report.GetProperty("Watchers").GetRawText());
        await waiting;
    });

    private static Task<AgentResponse> WatchAsync(ClusterAgent agent, string wait) =>
        agent.Api.Get($"/v1/kv/key?consistent&index=1000000&wait={wait}");

    private static async Task<JsonElement> SampleAsync(ClusterAgent agent) => (await agent.Api.Get("/v1/agent/top")).Expect(200).Json;
}
