using System.Globalization;

namespace Consul.Fast.Cluster.Tests;

/// <summary>In a three-server cluster, every server responds as the leader does.</summary>
public sealed class ForwardingTests
{
    [Fact]
    public Task Followers_respond_as_the_leader_does() => RunAsync(async (cluster, leader, followers) =>
    {
        foreach (ClusterAgent follower in followers)
        {
            await KeysThroughAsync(follower, leader);
            await cluster.UntilHealthAsync(leader, follower, "passing");
            await SessionsThroughAsync(follower, leader);
            await WatchThroughAsync(follower, leader);
            await ErrorsThroughAsync(follower);
            await StaleFromAsync(cluster, follower);
        }

        await ArchiveThroughAsync(cluster, followers[0], followers[1]);
    });

    [Fact]
    public Task Reads_through_followers_survive_leader_loss_and_are_never_stale() => RunAsync(async (cluster, leader, followers) =>
    {
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(10);
        Register[] registers =
            [await Register.StartAsync(cluster, followers[0], followers[1]), await Register.StartAsync(cluster, followers[1], followers[0])];
        await Task.WhenAll(registers.Select(static register => register.UntilWrittenAsync(20)));
        await leader.KillAsync();
        await Task.WhenAll(registers.Select(static register => register.UntilWrittenAsync(20)));
        foreach (Register register in registers) await register.StopAsync();
        Assert.Contains(await cluster.FindLeaderAsync(followers[0]), followers);
    });

    [Fact]
    public Task Client_agent_fails_over_from_a_server_that_leaves() => RunAsync(async (cluster, leader, followers) =>
    {
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(10);
        ClusterAgent client = await cluster.StartClientAsync([leader]);
        foreach (ClusterAgent follower in followers) await cluster.UntilMemberAsync(client, follower, GossipStatus.Alive);
        Register register = await Register.StartAsync(cluster, client, client);
        await register.UntilWrittenAsync(20);
        await followers[0].LeaveAsync();
        await register.UntilWrittenAsync(20);
        await register.StopAsync();
        await cluster.UntilMemberAsync(client, followers[0], GossipStatus.Left);
        Assert.Equal(200, (await client.Api.Get("/v1/kv/?keys")).Status);
    });

    /// <summary>Runs a test on three servers, and passes it the leader and the followers.</summary>
    private static Task RunAsync(Func<VirtualCluster, ClusterAgent, ClusterAgent[], Task> test) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, """-hcl=performance { raft_multiplier = 1 leave_drain_time = "1s" }""");
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);
        await test(cluster, leader, [.. servers.Where(server => server != leader)]);
    });

    private static async Task KeysThroughAsync(ClusterAgent follower, ClusterAgent leader)
    {
        string key = $"through-{follower.Name}";
        Assert.Equal("true", (await follower.Api.Put($"/v1/kv/{key}?flags=3", "one")).Expect(200).Text);
        foreach (string mode in new[] { "", "?consistent" })
        {
            AgentResponse here = (await follower.Api.Get($"/v1/kv/{key}{mode}")).Expect(200);
            AgentResponse there = (await leader.Api.Get($"/v1/kv/{key}{mode}")).Expect(200);
            Assert.Equal(there.Text, here.Text);
            Assert.Equal(there.Index, here.Index);
            Assert.Equal(("0", "true"), (here.Headers["X-Consul-LastContact"], here.Headers["X-Consul-KnownLeader"]));
        }

        AgentResponse transaction = await follower.Api.Put(
            "/v1/txn", $$$"""[{"KV":{"Verb":"set","Key":"{{{key}}}/a","Value":"YQ=="}},{"KV":{"Verb":"get","Key":"{{{key}}}"}}]""");
        Assert.Equal(2, transaction.Expect(200).Json.GetProperty("Results").GetArrayLength());
        Assert.Equal(2, (await follower.Api.Get($"/v1/kv/{key}?keys")).Expect(200).Json.GetArrayLength());
        Assert.Equal("true", (await follower.Api.Delete($"/v1/kv/{key}/a")).Expect(200).Text);
        Assert.Equal(404, (await leader.Api.Get($"/v1/kv/{key}/a")).Status);
    }

    private static async Task SessionsThroughAsync(ClusterAgent follower, ClusterAgent leader)
    {
        AgentResponse created = (await follower.Api.Put("/v1/session/create", """{"TTL":"30s","LockDelay":"0s"}""")).Expect(200);
        string session = created.Json.GetProperty("ID").GetString()!;
        string lockKey = $"lock-of-{follower.Name}";
        Assert.Equal("true", (await follower.Api.Put($"/v1/kv/{lockKey}?acquire={session}")).Text);
        AgentResponse renewed = (await follower.Api.Put($"/v1/session/renew/{session}?stale")).Expect(200);
        Assert.Equal(session, renewed.Json[0].GetProperty("ID").GetString());
        Assert.Equal(session, (await leader.Api.Get($"/v1/kv/{lockKey}")).Json[0].GetProperty("Session").GetString());
        Assert.Equal("true", (await follower.Api.Put($"/v1/session/destroy/{session}")).Text);
        Assert.False((await leader.Api.Get($"/v1/kv/{lockKey}")).Json[0].TryGetProperty("Session", out _));
    }

    private static async Task WatchThroughAsync(ClusterAgent follower, ClusterAgent leader)
    {
        string key = $"watched-{follower.Name}";
        await follower.Api.Put($"/v1/kv/{key}", "1");
        foreach (string mode in new[] { "", "&consistent", "&stale" })
        {
            ulong index = (await leader.Api.Get($"/v1/kv/{key}")).Index;
            Task<AgentResponse> watch = follower.Api.Get($"/v1/kv/{key}?raw&index={index}&wait=60s{mode}");
            await leader.Api.Put($"/v1/kv/{key}", mode + "!");
            AgentResponse woken = (await watch).Expect(200);
            Assert.Equal(mode + "!", woken.Text);
            Assert.True(woken.Index > index);
        }
    }

    private static async Task ErrorsThroughAsync(ClusterAgent follower)
    {
        AgentResponse rejected = await follower.Api.Put("/v1/session/create", """{"Node":"nobody"}""");
        Assert.Equal((500, "rpc error making call: apply failed: Missing node registration"), (rejected.Status, rejected.Text));
        rejected = await follower.Api.Get("/v1/catalog/nodes?filter=bad%20==");
        Assert.StartsWith(
            "rpc error making call: Failed to create boolean expression evaluator: ", rejected.Text, StringComparison.Ordinal);
        rejected = await follower.Api.Put("/v1/snapshot", "no archive");
        Assert.StartsWith("failed to decompress snapshot: ", rejected.Text, StringComparison.Ordinal);
        rejected = await follower.Api.Get("/v1/kv/a?dc=elsewhere");
        Assert.Equal((500, "No path to datacenter"), (rejected.Status, rejected.Text));
    }

    private static async Task StaleFromAsync(VirtualCluster cluster, ClusterAgent follower)
    {
        AgentResponse stale = (await follower.Api.Get("/v1/catalog/nodes?stale")).Expect(200);
        Assert.Equal(("true", "stale"), (stale.Headers["X-Consul-KnownLeader"], stale.Headers["X-Consul-Effective-Consistency"]));
        // In virtual time, the last contact is exactly zero unless the leader's messages are held back.
        cluster.Network.Partition(follower);
        await cluster.Delay(TimeSpan.FromMilliseconds(10));
        Task<AgentResponse> forwarded = follower.Api.Get("/v1/catalog/nodes?max_stale=1ns");
        await cluster.Delay(TimeSpan.FromMilliseconds(10));
        cluster.Network.Heal();
        AgentResponse bounded = (await forwarded).Expect(200);
        Assert.Equal(("0", "leader"), (bounded.Headers["X-Consul-LastContact"], bounded.Headers["X-Consul-Effective-Consistency"]));
        Assert.Equal(3, (await follower.Api.Get("/v1/operator/raft/configuration?stale")).Expect(200).Json.GetProperty("Servers").GetArrayLength());
    }

    private static async Task ArchiveThroughAsync(VirtualCluster cluster, ClusterAgent saver, ClusterAgent restorer)
    {
        await saver.Api.Put("/v1/kv/archived", "old");
        AgentResponse archive = (await saver.Api.Get("/v1/snapshot")).Expect(200);
        Assert.Equal(("application/x-gzip", "true"), (archive.ContentType, archive.Headers["X-Consul-KnownLeader"]));
        await saver.Api.Put("/v1/kv/archived", "new");
        Assert.Equal("", (await restorer.Api.Put("/v1/snapshot", archive.Body)).Expect(200).Text);
        Assert.Equal("old", (await saver.Api.Get("/v1/kv/archived?raw")).Expect(200).Text);
        await cluster.UntilAppliedAsync("archived", "old");
        foreach (ClusterAgent follower in new[] { saver, restorer }) (await follower.Api.Get("/v1/snapshot?stale")).Expect(200);
    }

    /// <summary>
    /// A counter key that is written through one agent and read through another. Every read must succeed, and a read that starts after a
    /// write is acknowledged must return that write or a later one.
    /// </summary>
    private sealed class Register(VirtualCluster cluster, string key)
    {
        /// <summary>A request to the leader itself takes no virtual time, so a loop without a pause would stop the clock.</summary>
        private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(5);

        private readonly string _path = $"/v1/kv/{key}";
        private Task _loops = Task.CompletedTask;
        private volatile bool _stopping;
        private int _attempted;
        private int _acknowledged;

        private int Acknowledged => Volatile.Read(ref _acknowledged);

        public static async Task<Register> StartAsync(VirtualCluster cluster, ClusterAgent writer, ClusterAgent reader)
        {
            var register = new Register(cluster, $"register-{writer}");
            await cluster.PutAsync(writer, $"register-{writer}", "0");
            register._loops = Task.WhenAll(register.WriteAsync(writer), register.ReadAsync(reader));
            return register;
        }

        public Task UntilWrittenAsync(int count)
        {
            int target = Acknowledged + count;
            return cluster.UntilAsync(() => Task.FromResult(Acknowledged >= target), $"{count} more writes of {_path}");
        }

        public async Task StopAsync()
        {
            _stopping = true;
            await _loops;
        }

        private async Task WriteAsync(ClusterAgent agent)
        {
            for (; !_stopping; await cluster.Delay(s_pause))
            {
                int next = Interlocked.Increment(ref _attempted);
                AgentResponse written = await agent.Api.Put(_path, next.ToString(CultureInfo.InvariantCulture));
                // The outcome of a failed write is unknown; the next write supersedes it.
                if (written.Status == 200) Volatile.Write(ref _acknowledged, next);
            }
        }

        private async Task ReadAsync(ClusterAgent agent)
        {
            for (; !_stopping; await cluster.Delay(s_pause))
            {
                int least = Acknowledged;
                AgentResponse read = (await agent.Api.Get($"{_path}?raw")).Expect(200);
                Assert.InRange(int.Parse(read.Text, CultureInfo.InvariantCulture), least, Volatile.Read(ref _attempted));
            }
        }
    }
}
