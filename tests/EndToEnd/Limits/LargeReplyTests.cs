using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>At the Helm chart's limits, a large reply is served or fails alone.</summary>
public sealed class LargeReplyTests : IDisposable
{
    private const string Token = ChartCluster.Token;

    private readonly ChartCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Listings_are_served_unless_they_cannot_be_relayed()
    {
        await _cluster.StartAsync();
        Agent leader = await _cluster.FindLeaderAsync(), follower = await _cluster.FindFollowerAsync();
        await StoreAsync(leader, "app/a/a", mebibytes: 12);
        await StoreAsync(leader, "app/a/b", mebibytes: 8);
        await StoreAsync(leader, "app/b", mebibytes: 28);

        await ExpectListAsync(_cluster.Client, "app/a/a", mebibytes: 12);
        await ExpectListAsync(follower, "app/a", mebibytes: 20);
        await ExpectListAsync(leader, "app/a", mebibytes: 20);
        await ExpectListAsync(leader, "app", mebibytes: 48);
        foreach (Agent relay in (Agent[])[_cluster.Client, follower])
            Assert.Matches("memory.*snapshot save", (await relay.Api.Get($"/v1/kv/app?recurse&{Token}")).Expect(500).Text);

        await _cluster.AssertNoAgentRanOutOfMemoryAsync();
    }

    [Fact]
    public async Task Restore_that_cannot_fit_is_rejected_before_it_is_loaded()
    {
        using Agent source = await Agent.StartRegisteredAsync(new AgentOptions());
        await StoreAsync(source, "large", mebibytes: 140, token: "");
        byte[] archive = (await source.Api.Get("/v1/snapshot")).Expect(200).Body;
        await _cluster.StartAsync();

        AgentResponse response = (await _cluster.Client.Api.Put($"/v1/snapshot?{Token}", archive)).Expect(500);

        Assert.Contains("does not fit in the leader's memory", response.Text, StringComparison.Ordinal);
        await _cluster.AssertNoAgentRanOutOfMemoryAsync();
    }

    private static async Task StoreAsync(Agent server, string prefix, int mebibytes, string token = Token)
    {
        byte[] value = new byte[256 * 1024];
        for (int i = 0; i < 4 * mebibytes; i++) (await server.Api.Put($"/v1/kv/{prefix}/{i}?{token}", value)).Expect(200);
    }

    private static async Task ExpectListAsync(Agent agent, string prefix, int mebibytes) =>
        Assert.Equal(4 * mebibytes, (await agent.Api.Get($"/v1/kv/{prefix}/?recurse&{Token}")).Expect(200).Json.GetArrayLength());
}
