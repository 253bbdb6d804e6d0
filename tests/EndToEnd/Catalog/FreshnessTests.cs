using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A newly started server never serves data older than what was committed before it started.</summary>
public sealed class FreshnessTests
{
    private const int Keys = 600;

    /// <summary>Makes the server catch up from a snapshot and the log entries after it.</summary>
    private const string Snapshots = "\"raft_snapshot_threshold\":200,\"raft_snapshot_interval\":\"1s\",\"raft_trailing_logs\":50";

    [Fact]
    public async Task Reads_through_a_starting_server_return_all_keys()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3, Snapshots);
        Agent leader = await group.AgreesAsync(3);
        for (int i = 0; i < Keys; i++) (await leader.Api.Put($"/v1/kv/k/{i}", "v")).Expect(200);
        Agent again = group.Follower(leader);
        await group.KillAsync(again);
        (await leader.Api.Put("/v1/kv/k/last", "v")).Expect(200);
        group.Restart(again);
        // Also start a brand-new server, because a client could be routed to either kind.
        Agent added = group.Launch("s4", Snapshots);
        await Task.WhenAll(WatchAsync(again, "stale"), WatchAsync(again, "default"), WatchAsync(added, "stale"), WatchAsync(added, "default"));
    }

    /// <summary>Reads continuously from the first response until the server has caught up.</summary>
    private static async Task WatchAsync(Agent agent, string mode)
    {
        ulong newest = 0;
        int responses = 0;
        await Until.True(
            async () =>
            {
                AgentResponse response;
                try
                {
                    response = await agent.Api.Get($"/v1/kv/k/?keys&{mode}");
                }
                catch (HttpRequestException)
                {
                    return false;
                }

                if (response.Status == 500) return false;
                Assert.Equal(Keys + 1, response.Status == 200 ? response.Json.GetArrayLength() : 0);
                Assert.True(response.Index >= newest, $"{agent.Name} went back from {newest} to {response.Index}");
                newest = response.Index;
                // A nonzero last contact means that the server served the read locally instead of forwarding it.
                return ++responses > 20 && (mode != "stale" || response.Headers["X-Consul-Lastcontact"] != "0");
            },
            $"{agent.Name} answers {mode} reads itself",
            TimeSpan.FromSeconds(60));
        if (mode != "stale") return;
        int age = int.Parse((await agent.Api.Get("/v1/kv/k/?keys&stale")).Headers["X-Consul-Lastcontact"], CultureInfo.InvariantCulture);
        Assert.InRange(age, 0, 10_000);
    }
}
