namespace Consul.Fast.Cluster.Tests;

/// <summary>An agent reports blocked UDP to <c>doctor</c> while it lasts, and at no other time.</summary>
public sealed class BlockedUdpTests
{
    [Fact]
    public Task Finding_names_the_member_in_each_pool_until_UDP_works_again() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(2);
        cluster.Network.LossRate = 1;
        await cluster.UntilAsync(async () => await GetUnreachableAsync(servers[0]) is ["s2", "s2.dc1"], "both pools to report s2");
        AgentResponse findings = (await servers[0].Api.Get("/v1/internal/ui/findings")).Expect(200);
        Assert.Contains("s1 reaches s2.dc1 over TCP but not over UDP", findings.Text, StringComparison.Ordinal);
        cluster.Network.LossRate = 0;
        await cluster.UntilAsync(async () => await GetUnreachableAsync(servers[0]) is [], "no report", TimeSpan.FromSeconds(30));
    });

    [Fact]
    public Task Stalls_and_restarts_cause_no_finding() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(1);
        ClusterAgent client = await cluster.StartClientAsync(servers);
        for (int i = 1; i <= 6; i++)
        {
            client.Pause();
            await cluster.Delay(TimeSpan.FromSeconds(0.7 * i));
            client.Resume();
            Assert.Empty(await GetUnreachableAsync(client));
            await client.KillAsync();
            await cluster.Delay(TimeSpan.FromSeconds(0.7 * i));
            await client.StartAsync();
            Assert.Empty(await GetUnreachableAsync(servers[0]));
        }
    });

    private static async Task<string[]> GetUnreachableAsync(ClusterAgent agent) =>
    [
        .. (await agent.Api.Get("/v1/agent/self")).Expect(200).Json.GetProperty("Stats").EnumerateObject()
            .SelectMany(static group => group.Value.EnumerateObject()).Where(static stat => stat.Name == "udp_unreachable")
            .Select(static stat => stat.Value.GetString()!),
    ];
}
