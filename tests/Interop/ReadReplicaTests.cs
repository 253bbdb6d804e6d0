using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

public sealed class ReadReplicaTests
{
    [PeerFact(ConsulAgent.Name)]
    public async Task A_Consul_leader_does_not_promote_a_read_replica()
    {
        const string QuickVotes = """-hcl=autopilot { server_stabilization_time = "1ms" last_contact_threshold = "10s" }""";
        using MixedServer leader = MixedServer.LaunchWith("leader", ours: false, "-server", "-bootstrap", QuickVotes);
        string[] joining = ["-server", $"-retry-join={leader.LanAddress}", "-retry-interval=1s", AgentOptions.RelaxedGossipFlag];
        using MixedServer replica = MixedServer.LaunchWith("replica", ours: true, [.. joining, "-read-replica"]);
        await Until.True(() => leader.PutAsync("/v1/kv/k", "1"), "a write");
        await Until.True(async () => await replica.QueryAsync("/v1/kv/k?raw&stale") == "1", "the write on the replica");

        // The leader has had a chance to promote the replica once it promotes a server that joined later.
        using MixedServer later = MixedServer.LaunchWith("later", ours: true, joining);
        await Until.True(async () => (await ListVotersAsync(leader)).Contains("later"), "a promotion", 2 * Until.Deadline);
        Assert.DoesNotContain("replica", await ListVotersAsync(leader));
    }

    private static async Task<List<string?>> ListVotersAsync(MixedServer server) =>
        await server.FetchAsync("/v1/operator/raft/configuration?stale") is { } body
            ? [.. JsonElement.Parse(body).GetProperty("Servers").EnumerateArray()
                .Where(static each => each.GetProperty("Voter").GetBoolean()).Select(static each => each.GetProperty("Node").GetString())]
            : [];
}
