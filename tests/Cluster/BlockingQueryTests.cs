using Consul.Fast.Net.Timers;

namespace Consul.Fast.Cluster.Tests;

public sealed class BlockingQueryTests
{
    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(3);

    [Fact]
    public Task Jitter_is_at_most_a_sixteenth_of_the_wait() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1))[0];
        for (int i = 0; i < 20; i++)
        {
            TimeSpan start = cluster.Elapsed;
            (await server.Api.Get("/v1/kv/missing?index=1000000&wait=1600ms")).Expect(404);
            Assert.InRange(cluster.Elapsed - start, TimeSpan.FromMilliseconds(1600), TimeSpan.FromMilliseconds(1700) + TimerWheel.Resolution);
        }
    });

    [Theory]
    [InlineData("/v1/kv/missing?")]
    [InlineData("/v1/kv/missing?consistent&")]
    [InlineData("/v1/kv/missing?stale&")]
    [InlineData("/v1/catalog/nodes?")]
    [InlineData("/v1/query?")]
    [InlineData("/v1/kv/missing?dc=dc2&")]
    public Task Abandoned_query_ends_on_every_hop(string route) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        ClusterAgent client = await cluster.StartClientAsync(servers);
        if (route.Contains("dc2", StringComparison.Ordinal)) servers = [.. servers, await FederateAsync(cluster, client, servers[0])];
        await cluster.Delay(s_settleTime);
        int before = CountParked();

        using var leaving = new CancellationTokenSource();
        Task[] watchers =
        [
            .. from agent in (ClusterAgent[])[client, .. servers[..3]]
               from index in Enumerable.Range(1_000_000, 5)
               from copy in Enumerable.Range(0, 2)
               select agent.Http.GetAsync($"{route}index={index}&wait=10m", leaving.Token),
        ];
        await cluster.Delay(s_settleTime);
        Assert.InRange(CountParked() - before, 5, watchers.Length);

        await leaving.CancelAsync();
        foreach (Task watcher in watchers) await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watcher);
        await cluster.Delay(s_settleTime);
        Assert.Equal(before, CountParked());
        Assert.All(cluster.Agents, static agent => Assert.DoesNotContain("Exception", agent.Log, StringComparison.Ordinal));

        int CountParked() => servers.Sum(static server => server.Server.Store.Watches.Sleeping);
    });

    [Theory]
    [InlineData("health/service", "")]
    [InlineData("health/service", "&cached")]
    [InlineData("health/connect", "")]
    [InlineData("catalog/service", "")]
    [InlineData("catalog/connect", "")]
    public Task Watcher_of_an_absent_service_wakes_only_for_that_service(string route, string option) =>
        VirtualCluster.RunAsync(seed: 1, async cluster =>
        {
            ClusterAgent[] servers = await cluster.StartServersAsync(1);
            ClusterAgent server = servers[0], client = await cluster.StartClientAsync(servers);
            await RunJobAsync("first");
            var watchers = new List<Task<AgentResponse>>();
            foreach (ClusterAgent agent in (ClusterAgent[])[server, client])
            {
                ulong index = (await agent.Api.Get($"/v1/{route}/web")).Expect(200).Index;
                watchers.Add(agent.Api.Get($"/v1/{route}/web?index={index}{option}"));
            }

            await cluster.Delay(s_settleTime);
            await RunJobAsync("second");
            await cluster.Delay(s_settleTime);
            Assert.DoesNotContain(watchers, static watcher => watcher.IsCompleted);

            await RegisterAsync("web");
            Assert.All(await Task.WhenAll(watchers), static response => Assert.Equal(1, response.Json.GetArrayLength()));

            async Task RegisterAsync(string name) => (await server.Api.Put(
                "/v1/catalog/register",
                $$"""{"Node":"n","Address":"192.0.2.1","Service":{"Service":"{{name}}","Port":80,"Connect":{"Native":true} } }""")).Expect(200);

            async Task RunJobAsync(string name)
            {
                await RegisterAsync(name);
                (await server.Api.Put("/v1/catalog/deregister", $$"""{"Node":"n","ServiceID":"{{name}}"}""")).Expect(200);
            }
        });

    private static async Task<ClusterAgent> FederateAsync(VirtualCluster cluster, ClusterAgent client, ClusterAgent local)
    {
        ClusterAgent remote = (await cluster.StartServersAsync(1, "-datacenter=dc2"))[0];
        (await local.Api.Put($"/v1/agent/join/{remote.Address}?wan=1")).Expect(200);
        await cluster.UntilAsync(async () => (await client.Api.Get("/v1/kv/missing?dc=dc2")).Status == 404, "a route to dc2");
        return remote;
    }
}
