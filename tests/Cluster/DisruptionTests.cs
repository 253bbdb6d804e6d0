using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Ordinary events that applications must not notice: stalls, restarts, restores, clones and servers that lag.</summary>
public sealed class DisruptionTests
{
    private const string FastElections = "-hcl=performance { raft_multiplier = 1 }";

    private static readonly TimeSpan s_syncTime = TimeSpan.FromSeconds(10);

    [Fact]
    public Task Lock_outlives_the_removal_of_its_stalled_server_from_Raft() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        await cluster.StartServersAsync(3, FastElections);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), stalled = cluster.FindFollower(leader);
        await cluster.UntilHealthAsync(leader, stalled, "passing");
        string session = await CreateSessionAsync(stalled, """{"NodeChecks":[],"TTL":"120s"}""");
        Assert.True(await TryLockAsync(stalled, session));

        stalled.Pause();
        await cluster.UntilAsync(async () => (await leader.GetRaftServersAsync()).Count == 2, "the removal");
        await cluster.Delay(TimeSpan.FromSeconds(70));
        Assert.Equal(session, (await leader.Api.Get("/v1/kv/lock")).Json[0].GetProperty("Session").GetString());
        stalled.Resume();
        await cluster.UntilVotersAsync(leader, 3);
        (await stalled.Api.Put($"/v1/session/renew/{session}")).Expect(200);

        // A server that stays away is cleaned up once its session has expired.
        await stalled.KillAsync();
        await cluster.UntilMemberAsync(leader, stalled, GossipStatus.Failed);
        await cluster.Delay(TimeSpan.FromSeconds(200));
        await cluster.UntilMemberAsync(leader, stalled, GossipStatus.Left);
        await cluster.UntilHealthAsync(leader, stalled, null);
    });

    [Fact]
    public Task Services_of_a_deregistered_server_return_with_it() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        await cluster.StartServersAsync(3, FastElections);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), stalled = cluster.FindFollower(leader);
        (await stalled.Api.Put("/v1/agent/service/register", """{"Name":"web"}""")).Expect(200);
        await cluster.UntilHealthAsync(leader, stalled, "passing");
        stalled.Pause();
        await cluster.UntilHealthAsync(leader, stalled, null);

        stalled.Resume();
        await cluster.UntilHealthAsync(leader, stalled, "passing");
        await cluster.UntilAsync(async () => (await leader.Api.Get("/v1/catalog/service/web")).Json.GetArrayLength() == 1, "the instance", s_syncTime);
    });

    [Theory]
    [InlineData(5, false)]
    [InlineData(50, true)]
    public Task Lock_delay_ends_on_time_after_a_restart(int elapsedSeconds, bool isSnapshotted) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, FastElections, """-hcl=raft_snapshot_threshold = 1 raft_snapshot_interval = "1s" """))[0];
        await cluster.UntilHealthAsync(server, server, "passing");
        string holder = await CreateSessionAsync(server, """{"LockDelay":"40s"}"""), next = await CreateSessionAsync(server, "{}");
        Assert.True(await TryLockAsync(server, holder));
        (await server.Api.Put($"/v1/session/destroy/{holder}")).Expect(200);
        (TimeSpan ended, ulong index) = (cluster.Elapsed, (await server.Api.Get("/v1/kv/lock")).Index);
        await cluster.Delay(TimeSpan.FromSeconds(elapsedSeconds));
        Assert.Equal(isSnapshotted, Convert.ToUInt64(await server.GetRaftStatAsync("last_snapshot_index"), null) >= index);

        await server.KillAsync();
        await cluster.Delay(TimeSpan.FromSeconds(10));
        await server.StartAsync();
        await cluster.UntilAsync(() => TryLockAsync(server, next), "the lock");
        double expected = Math.Max(40, elapsedSeconds + 10);
        Assert.InRange((cluster.Elapsed - ended).TotalSeconds, expected - 0.1, expected + 4);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Agents_sync_within_ten_seconds_of_a_restore_or_an_emptied_catalog(bool isEmptied) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(isEmptied ? 1 : 3, FastElections);
        ClusterAgent client = await cluster.StartClientAsync(servers);
        byte[] snapshot = (await client.Api.Get("/v1/snapshot")).Expect(200).Body;
        await cluster.Delay(s_syncTime);
        foreach (ClusterAgent agent in cluster.Agents)
            (await agent.Api.Put("/v1/agent/service/register", """{"Name":"web"}""")).Expect(200);

        if (isEmptied)
        {
            await servers[0].KillAsync();
            Directory.Delete(Path.Combine(servers[0].DataDirectory, "raft"), recursive: true);
            await servers[0].StartAsync();
            await cluster.UntilAsync(servers[0].Api.HasLeader, "a leader");
        }
        else
        {
            (await client.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        }

        await cluster.UntilAsync(
            async () => (await servers[0].Api.Get("/v1/catalog/service/web")).Json.GetArrayLength() == cluster.Agents.Count, "all instances", s_syncTime);
    });

    [Fact]
    public Task Clone_is_rejected_and_keeps_no_other_agent_out() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        const string Id = "-node-id=11111111-2222-3333-4444-555555555555";
        ClusterAgent[] servers = await cluster.StartServersAsync(1);
        ClusterAgent original = await cluster.StartClientAsync(servers, Id);
        await cluster.UntilHealthAsync(original, original, "passing");
        string session = await CreateSessionAsync(original, "{}");

        ClusterAgent clone = cluster.Add("clone", Id, $"-retry-join={servers[0].Address}", "-retry-interval=1s");
        await clone.StartAsync();
        await cluster.UntilLoggedAsync(servers[0], $"Member 'clone' has conflicting node ID '{Id[9..]}' with member '{original}'");
        await cluster.StartClientAsync(servers);
        await cluster.UntilMemberAsync(servers[0], clone, GossipStatus.Absent);
        Assert.Equal(1, (await original.Api.Get($"/v1/session/info/{session}")).Json.GetArrayLength());
    });

    [Fact]
    public Task Member_whose_name_starts_another_nodes_ID_leaves_that_node_alone() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(1);
        ClusterAgent original = await cluster.StartClientAsync(servers, "-node-id=db111111-2222-3333-4444-555555555555");
        await cluster.UntilHealthAsync(original, original, "passing");
        string session = await CreateSessionAsync(original, "{}");

        ClusterAgent db = cluster.Add("db", $"-retry-join={servers[0].Address}");
        await db.StartAsync();
        await cluster.UntilHealthAsync(original, db, "passing");
        Assert.Equal(1, (await original.Api.Get($"/v1/session/info/{session}")).Json.GetArrayLength());
        Assert.DoesNotContain("marking health critical", servers[0].Log, StringComparison.Ordinal);
    });

    [Fact]
    public Task Server_that_cannot_verify_a_token_does_not_report_it_as_unknown() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        const string Root = "00000000-0000-0000-0000-000000000001";
        string[] flags =
        [
            FastElections, "-hcl=autopilot { min_quorum = 3 }",
            $$"""-hcl=primary_datacenter = "dc1" acl { enabled = true tokens { master = "{{Root}}" default = "{{Root}}" } }""",
        ];
        await cluster.StartServersAsync(3, flags);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), follower = cluster.FindFollower(leader), empty = cluster.Add("empty", ["-server", .. flags]);
        await empty.StartAsync();
        JsonElement deleted = (await leader.Api.Put("/v1/acl/token", "{}")).Expect(200).Json;
        Assert.Equal(200, await ReadStatusAsync(follower, deleted));
        (await leader.Api.Delete($"/v1/acl/token/{deleted.GetProperty("AccessorID")}")).Expect(200);
        await cluster.Delay(TimeSpan.FromSeconds(1));

        cluster.Network.Partition(follower);
        JsonElement created = (await leader.Api.Put("/v1/acl/token", "{}")).Expect(200).Json;
        // First while the follower still names the leader, and then without one.
        for (int round = 0; round < 2; round++)
        {
            Assert.Equal((500, 403), (await ReadStatusAsync(follower, created), await ReadStatusAsync(follower, deleted)));
            await cluster.Delay(TimeSpan.FromSeconds(5));
        }

        Assert.Equal(500, await ReadStatusAsync(empty, created));
        cluster.Network.Heal();
        await cluster.UntilAsync(async () => await ReadStatusAsync(follower, created) == 200, "the token");
        Assert.Equal(403, (await follower.Api.Get("/v1/agent/services?token=00000000-0000-0000-0000-000000000002")).Status);

        static async Task<int> ReadStatusAsync(ClusterAgent agent, JsonElement token) =>
            (await agent.Api.Get($"/v1/agent/services?token={token.GetProperty("SecretID")}")).Status;
    });

    private static async Task<string> CreateSessionAsync(ClusterAgent agent, string body) =>
        (await agent.Api.Put("/v1/session/create", body)).Expect(200).Json.GetProperty("ID").GetString()!;

    private static async Task<bool> TryLockAsync(ClusterAgent agent, string session) =>
        await agent.Api.Put($"/v1/kv/lock?acquire={session}") is AgentResponse { Status: 200 } response && response.Text.Trim() == "true";
}
