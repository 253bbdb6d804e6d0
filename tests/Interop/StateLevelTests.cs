using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Content of state level 1 stays out of a cluster with a Consul server, which stays out of a cluster with such content.</summary>
public sealed class StateLevelTests
{
    private const string Entry = """{"Kind":"service-defaults","Name":"web","MaxInboundConnections":5}""";
    private const string Located = """{"Node":"external","Address":"192.0.2.1","Locality":{"Region":"eu"}}""";

    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    /// <summary>The server with the shortest election timeout is usually the leader.</summary>
    [PeerTheory(ConsulAgent.Name)]
    [InlineData(1, 5)]
    [InlineData(5, 1)]
    public async Task Consul_server_holds_the_level_back_and_is_rejected_after_the_raise(int consulMultiplier, int ourMultiplier)
    {
        using MixedServer old = MixedServer.Launch("old", ours: false, join: null, consulMultiplier);
        using MixedServer first = MixedServer.Launch("first", ours: true, old.LanAddress, ourMultiplier);
        using MixedServer second = MixedServer.Launch("second", ours: true, old.LanAddress, ourMultiplier);
        await MixedClusterTests.LeaderAsync([old, first, second]);
        await MixedClusterTests.AllVoteAsync([old, first, second]);
        await AssertHeldBackAsync([first.Api, second.Api], old.Api, "old (Consul 1.10.");

        await old.KillAsync();
        using MixedServer third = MixedServer.Launch("third", ours: true, first.LanAddress, ourMultiplier);
        await RaiseAsync(first.Api);

        old.Restart(wiped: false);
        MixedServer[] ours = [first, second, third];
        await Until.True(
            () => ours.Any(static server => server.Output.Contains("cannot apply the cluster's state level 1", StringComparison.Ordinal)),
            "the leader rejects the old server",
            s_deadline);
        await Until.True(() => first.PutAsync("/v1/kv/after", "1"), "the others continue", s_deadline);
        Assert.DoesNotContain("\"old\"", await first.QueryAsync("/v1/operator/raft/configuration"), StringComparison.Ordinal);
        Assert.Equal("", await old.QueryAsync("/v1/config/service-defaults/web?stale"));
    }

    [PeerFact(ConsulAgent.Name)]
    public async Task Transaction_that_a_Consul_leader_rejects_is_not_applied_by_its_follower()
    {
        using MixedServer old = MixedServer.Launch("old", ours: false, join: null, 1);
        using MixedServer first = MixedServer.Launch("first", ours: true, old.LanAddress, 10);
        using MixedServer second = MixedServer.Launch("second", ours: false, old.LanAddress, 1);
        await MixedClusterTests.LeaderAsync([old, first, second]);
        AgentResponse txn = await old.Api.Put(
            "/v1/txn", """[{"KV":{"Verb":"set","Key":"k"}},{"KV":{"Verb":"get-or-empty","Key":"other"}}]""");
        Assert.NotEqual(200, txn.Status);
        await Until.True(() => old.PutAsync("/v1/kv/end", "1"), "a later write succeeds", s_deadline);
        await WaitUntilAppliedAsync(first.Api, (await old.Api.Get("/v1/kv/end")).Expect(200).Index);
        (await first.Api.Get("/v1/kv/k?stale")).Expect(404);
    }

    private static async Task AssertHeldBackAsync(Api[] current, Api old, string named)
    {
        foreach (Api api in current)
        {
            string error = (await api.Put("/v1/config", Entry)).Expect(400).Text;
            Assert.Contains($"need newer servers: {named}", error, StringComparison.Ordinal);
            (await api.Put("/v1/catalog/register", Located)).Expect(200);
        }

        ulong index = (await current[0].Get("/v1/catalog/node/external")).Json.GetProperty("Node").GetProperty("ModifyIndex").GetUInt64();
        foreach (Api api in current.Append(old))
        {
            await WaitUntilAppliedAsync(api, index);
            await Until.True(
                async () => await api.Get("/v1/catalog/node/external?stale") is { Status: 200 } node
                    && node.Text.Contains($"\"ModifyIndex\":{index}", StringComparison.Ordinal)
                    && !node.Text.Contains("Locality", StringComparison.Ordinal),
                "every server has the same node, without its locality");
        }
    }

    /// <summary>Once the old server is gone, only an operator can raise the level within the next hour.</summary>
    private static async Task RaiseAsync(Api api)
    {
        await Until.True(
            async () => (await api.Put("/v1/config", Entry)).Text.Contains("an hour after an older server", StringComparison.Ordinal),
            "the old server is gone, and the level is still held",
            s_deadline);
        await Until.True(async () => (await api.Put("/v1/operator/raft/state-level?level=1")).Status == 200, "the raise", s_deadline);
        (await api.Put("/v1/config", Entry)).Expect(200);
        (await api.Put("/v1/catalog/register", Located)).Expect(200);
        Assert.Contains("\"Region\":\"eu\"", (await api.Get("/v1/catalog/node/external")).Text, StringComparison.Ordinal);
        Assert.Equal(1, (await api.Get("/v1/operator/raft/configuration")).Json.GetProperty("StateLevel").GetInt32());
    }

    /// <summary>A stale read does not show what a server has applied, because a server that has not caught up forwards it.</summary>
    private static Task WaitUntilAppliedAsync(Api server, ulong index) => Until.True(
        async () => (await server.Get("/v1/agent/self")).Expect(200).Json.GetProperty("Stats").GetProperty("raft") is var raft
            && ulong.Parse(raft.GetProperty("applied_index").GetString()!, CultureInfo.InvariantCulture) >= index,
        $"index {index} is applied",
        s_deadline);
}
