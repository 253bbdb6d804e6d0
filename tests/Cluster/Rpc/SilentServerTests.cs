using System.Text;

namespace Consul.Fast.Cluster.Tests;

/// <summary>RPCs leave a server that is silent, and stay with one that is only slow.</summary>
public sealed class SilentServerTests
{
    private const string Fast = "-hcl=performance { raft_multiplier = 1 } autopilot { min_quorum = 3 }";
    private const string Acls = """-hcl=acl { enabled = true default_policy = "deny" tokens { master = "root" default = "root" } }""";

    [Fact]
    public Task Write_follows_the_election_and_is_not_applied_again_by_the_paused_leader() => RunAsync(async (cluster, leader, server, client) =>
    {
        leader.Pause();
        Task<AgentResponse> write = client.Api.Put("/v1/kv/a", "first");
        await cluster.UntilAsync(async () => await cluster.FindLeaderAsync(server) != leader, "an election");
        await ExpectWithinAsync(cluster, 1, write);
        await ExpectLaterWriteToLastAsync(cluster, client, leader.Resume);
    });

    [Theory]
    [InlineData("first")]
    [InlineData("unchanged")]
    public Task Write_leaves_a_paused_follower_which_does_not_apply_it_again(string value) => RunAsync(async (cluster, _, server, client) =>
    {
        server.Pause();
        Assert.True(await ExpectWithinAsync(cluster, 2, client.Api.Put("/v1/kv/a", value)) > 0.5, "the write did not use the paused server");
        await ExpectLaterWriteToLastAsync(cluster, client, server.Resume);
    });

    [Fact]
    public Task Write_leaves_a_follower_that_is_cut_off_from_the_other_servers() => RunAsync(async (cluster, _, server, client) =>
    {
        foreach (ClusterAgent other in cluster.RunningServers().Where(other => other != server)) cluster.Network.CutLink(server, other);
        await ExpectWithinAsync(cluster, 6, client.Api.Put("/v1/kv/a", "first"));
        await ExpectLaterWriteToLastAsync(cluster, client, cluster.Network.Heal);
    });

    [Fact]
    public Task Lock_that_a_lock_delay_rejected_is_not_taken_by_the_late_original() => RunAsync(async (cluster, leader, server, client) =>
    {
        (await leader.Api.Put("/v1/catalog/register", """{"Node":"n","Address":"192.0.2.1"}""")).Expect(200);
        string holder = await CreateSessionAsync(), next = await CreateSessionAsync();
        Assert.Equal("true", (await leader.Api.Put($"/v1/kv/a?acquire={holder}")).Text);
        (await leader.Api.Put($"/v1/session/destroy/{holder}")).Expect(200);
        cluster.Network.CutLink(client, server);
        Task<AgentResponse> transaction = client.Api.Put("/v1/txn", $$$"""[{"KV":{"Verb":"lock","Key":"a","Session":"{{{next}}}"}}]""");
        Assert.Equal("false", (await client.Api.Put($"/v1/kv/a?acquire={next}")).Text);
        Assert.Contains("lock delay", (await transaction).Expect(409).Text, StringComparison.Ordinal);
        await cluster.Delay(TimeSpan.FromSeconds(2.5));
        cluster.Network.Heal();
        await cluster.Delay(TimeSpan.FromSeconds(2));
        Assert.False((await leader.Api.Get("/v1/kv/a")).Json[0].TryGetProperty("Session", out _));
        Assert.Equal("true", (await client.Api.Put($"/v1/kv/a?acquire={next}")).Text);

        async Task<string> CreateSessionAsync() =>
            $"{(await leader.Api.Put("/v1/session/create", """{"Node":"n","Checks":[],"LockDelay":"3s"}""")).Expect(200).Json.GetProperty("ID")}";
    });

    [Theory]
    [InlineData("")]
    [InlineData("key")]
    public Task Denied_retry_stops_the_late_original(string key) => RunAsync(
        async (cluster, leader, server, client) =>
        {
            AgentResponse token = (await leader.Api.Put("/v1/acl/token", "{}")).Expect(200);
            string asUser = $"token={token.Json.GetProperty("SecretID")}";
            cluster.Network.CutLink(client, server);
            Task<AgentResponse> transaction = PutWithKeyAsync(client, $"/v1/txn?{asUser}", """[{"KV":{"Verb":"set","Key":"c"}}]""", key + key);
            (await PutWithKeyAsync(client, $"/v1/kv/b?{asUser}", "1", key)).Expect(403);
            Assert.Contains("Permission denied", (await transaction).Text, StringComparison.Ordinal);
            (await leader.Api.Put($"/v1/acl/token/{token.Json.GetProperty("AccessorID")}", """{"Policies":[{"Name":"global-management"}]}""")).Expect(200);
            await ReleaseOriginalsAsync(cluster);
            (await leader.Api.Get("/v1/kv/b")).Expect(404);
            (await leader.Api.Get("/v1/kv/c")).Expect(404);
            Assert.Equal("true", (await PutWithKeyAsync(client, $"/v1/kv/b?{asUser}", "1", key)).Text);
        },
        flags: Acls);

    [Fact]
    public Task Invalid_retry_stops_the_late_original() => RunAsync(
        async (cluster, leader, server, client) =>
        {
            const string Role = """{"Name":"role","Policies":[{"Name":"later"}]}""";
            cluster.Network.CutLink(client, server);
            Assert.Contains("later", (await client.Api.Put("/v1/acl/role", Role)).Expect(500).Text, StringComparison.Ordinal);
            (await leader.Api.Put("/v1/acl/policy", """{"Name":"later"}""")).Expect(200);
            await ReleaseOriginalsAsync(cluster);
            Assert.Equal(0, (await leader.Api.Get("/v1/acl/roles")).Json.GetArrayLength());
            (await client.Api.Put("/v1/acl/role", Role)).Expect(200);
        },
        flags: Acls);

    [Theory]
    [InlineData("")]
    [InlineData("key")]
    public Task Late_original_does_not_change_a_restored_state(string key) => RunAsync(async (cluster, leader, server, client) =>
    {
        byte[] snapshot = (await leader.Api.Get("/v1/snapshot")).Expect(200).Body;
        cluster.Network.CutLink(client, server);
        (await PutWithKeyAsync(client, "/v1/kv/a", "first", key)).Expect(200);
        (await leader.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        await ReleaseOriginalsAsync(cluster);
        Assert.Equal("unchanged", (await leader.Api.Get("/v1/kv/a?raw")).Text);
        (await PutWithKeyAsync(client, "/v1/kv/a", "first", key)).Expect(200);
        await cluster.UntilAppliedAsync("a", "first");
    });

    [Fact]
    public Task Writes_that_the_primary_datacenter_owns_leave_its_paused_follower() => RunAsync(
        async (cluster, leader, server, client) =>
        {
            server.Pause();
            Task<AgentResponse>[] writes =
            [
                client.Api.Put("/v1/acl/token", """{"Description":"once"}"""),
                client.Api.Put("/v1/acl/policy", """{"Name":"policy"}"""),
                client.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"web"}"""),
                client.Api.Put("/v1/connect/intentions/exact?source=web&destination=db", """{"Action":"allow"}"""),
            ];
            double[] took = await Task.WhenAll(writes.Select(write => ExpectWithinAsync(cluster, 2, write)));
            Assert.True(took.Min() > 0.5, "the writes did not use the paused server");
            (await leader.Api.Delete("/v1/config/service-defaults/web")).Expect(200);
            server.Resume();
            await cluster.Delay(TimeSpan.FromSeconds(25));
            Assert.Equal(2, (await leader.Api.Get("/v1/acl/tokens")).Text.Split("\"once\"").Length);
            (await leader.Api.Get("/v1/config/service-defaults/web")).Expect(404);
        },
        flags: [Acls, "-hcl=connect { enabled = true }"]);

    [Fact]
    public Task Forwarded_blocking_query_follows_the_election() => RunAsync(async (cluster, leader, server, client) =>
    {
        string index = (await client.Api.Get("/v1/kv/a")).Headers["X-Consul-Index"];
        Task<AgentResponse> query = client.Api.Get($"/v1/kv/a?raw&consistent&index={index}");
        await cluster.Delay(TimeSpan.FromSeconds(20));
        leader.Pause();
        await cluster.UntilAsync(async () => await cluster.FindLeaderAsync(server) != leader, "an election");
        await cluster.PutAsync(server, "a", "changed");
        await ExpectWithinAsync(cluster, 1, query);
        Assert.Equal("changed", (await query).Text);
        leader.Resume();
    });

    [Fact]
    public Task Moved_consistent_query_outlasts_a_planned_stop() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, Fast);
        ClusterAgent first = await cluster.AgreeOnLeaderAsync(3);
        ClusterAgent replica = await cluster.StartClientAsync(servers, "-server", "-read-replica", Fast);
        await cluster.PutAsync(replica, "a", "before");
        Task<AgentResponse> query = replica.Api.Get($"/v1/kv/a?raw&consistent&index={(await replica.Api.Get("/v1/kv/a")).Index}");
        await cluster.Delay(TimeSpan.FromSeconds(20));
        first.Pause();
        await cluster.UntilAsync(async () => await cluster.FindLeaderAsync(replica) != first, "an election");
        await cluster.Delay(TimeSpan.FromSeconds(2));
        first.Resume();
        await cluster.Delay(TimeSpan.FromSeconds(15));
        await (await cluster.FindLeaderAsync(replica)).TerminateAsync();
        await cluster.PutAsync(replica, "a", "after");
        Assert.Equal("after", (await query).Expect(200).Text);
    });

    [Fact]
    public Task Blocking_query_leaves_a_paused_server_when_its_wait_has_ended() => RunAsync(async (cluster, _, server, client) =>
    {
        string index = (await client.Api.Get("/v1/kv/a")).Headers["X-Consul-Index"];
        server.Pause();
        await ExpectWithinAsync(cluster, 2, client.Api.Get($"/v1/kv/a?index={index}&wait=100ms"));
        server.Resume();
    });

    [Fact]
    public Task Blocking_query_leaves_a_silent_server_of_another_datacenter() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] local = await cluster.StartServersAsync(1, Fast);
        ClusterAgent[] remote = await StartRemoteAsync(cluster, "dc2", 2, local);
        foreach (ClusterAgent server in (ClusterAgent[])[.. remote, .. remote])
        {
            await cluster.PutAsync(server, "a", "before");
            string index = (await local[0].Api.Get("/v1/kv/a?dc=dc2")).Headers["X-Consul-Index"];
            Task<AgentResponse> query = local[0].Api.Get($"/v1/kv/a?raw&dc=dc2&index={index}");
            await cluster.Delay(TimeSpan.FromSeconds(5));
            cluster.Network.CutLink(local[0], server);
            await cluster.PutAsync(server, "a", "after");
            await ExpectWithinAsync(cluster, 2.5, query);
            Assert.Equal("after", (await query).Text);
            cluster.Network.Heal();
            await cluster.Delay(TimeSpan.FromSeconds(3));
        }
    });

    [Fact]
    public Task Concurrent_reads_get_only_their_own_replies_while_servers_pause() => RunAsync(
        async (cluster, leader, server, client) =>
        {
            const int Readers = 12;
            string[] tokens = new string[Readers];
            for (int i = 0; i < Readers; i++)
            {
                (await leader.Api.Put($"/v1/kv/own/{i}", $"{i}")).Expect(200);
                (await leader.Api.Put("/v1/acl/policy", $$"""{"Name":"p{{i}}","Rules":"key \"own/{{i}}\" { policy = \"read\" }"}""")).Expect(200);
                tokens[i] = $"{(await leader.Api.Put("/v1/acl/token", $$"""{"Policies":[{"Name":"p{{i}}"}]}""")).Json.GetProperty("SecretID")}";
            }

            cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(20);
            Task pauses = PauseInTurnAsync();
            await Task.WhenAll([pauses, .. Enumerable.Range(0, Readers).Select(ReadAsync)]);

            // Each pause outlasts a hedge, so the paused server's replies are late.
            async Task PauseInTurnAsync()
            {
                for (int i = 0; i < 6; i++)
                {
                    ClusterAgent paused = cluster.RunningServers()[i % 3];
                    paused.Pause();
                    await cluster.Delay(TimeSpan.FromMilliseconds(400));
                    paused.Resume();
                    await cluster.Delay(TimeSpan.FromMilliseconds(400));
                }
            }

            async Task ReadAsync(int reader)
            {
                while (!pauses.IsCompleted)
                {
                    using var leaving = new CancellationTokenSource(TimeSpan.FromMilliseconds(10), cluster.Time);
                    Task abandoned = client.Http.GetAsync($"/v1/kv/own/{reader}?index=1000000&wait=1m&token={tokens[reader]}", leaving.Token);
                    Assert.Equal($"{reader}", (await client.Api.Get($"/v1/kv/own/{reader}?raw&stale&token={tokens[reader]}")).Text);
                    (await client.Api.Get($"/v1/kv/own/{(reader + 1) % Readers}?stale&token={tokens[reader]}")).Expect(403);
                    await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
                }
            }
        },
        flags: Acls);

    [Fact]
    public Task Write_without_an_id_waits_for_its_server() => RunAsync(
        async (cluster, leader, server, client) =>
        {
            server.Pause();
            Task<AgentResponse> write = client.Api.Put("/v1/kv/b", "1");
            await cluster.Delay(TimeSpan.FromSeconds(3));
            (await leader.Api.Get("/v1/kv/b")).Expect(404);
            server.Resume();
            (await write).Expect(200);
        },
        hasIds: false);

    [Fact]
    public Task Writes_without_ids_succeed_once_during_transfers() => RunAsync(
        async (cluster, leader, _, _) =>
        {
            cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(10);
            Task<AgentResponse> transfer = leader.Api.Send(HttpMethod.Post, "/v1/operator/raft/transfer-leader", Array.Empty<byte>());
            List<Task<AgentResponse>> writes = [];
            for (int i = 0; i < 10; i++)
            {
                await cluster.Delay(TimeSpan.FromMilliseconds(5));
                writes.AddRange(cluster.Agents.Select(agent => agent.Api.Put($"/v1/kv/{agent}/{i}?cas=0", "1")));
            }

            (await transfer).Expect(200);
            Assert.All(await Task.WhenAll(writes), static write => Assert.Equal("true", write.Text));
        },
        hasIds: false);

    [Fact]
    public Task Write_is_sent_once_if_servers_are_slow_or_all_silent() => RunAsync(async (cluster, _, _, client) =>
    {
        ClusterAgent[] servers = cluster.RunningServers();
        foreach (ClusterAgent server in servers) server.DiskDelay = TimeSpan.FromMilliseconds(400);
        Assert.True(await ExpectWithinAsync(cluster, 5, PutWithKeyAsync(client, "/v1/kv/a", "slow", key: "slow")) > 0.3);
        foreach (ClusterAgent server in servers) server.DiskDelay = TimeSpan.Zero;
        cluster.Network.Partition(client);
        Task<AgentResponse> write = PutWithKeyAsync(client, "/v1/kv/a", "silent", key: "silent");
        await cluster.Delay(TimeSpan.FromSeconds(3));
        cluster.Network.Heal();
        (await write).Expect(200);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public Task Large_write_is_sent_once_on_a_slow_link_after_an_outage(int secondsLater) => RunAsync(async (cluster, leader, _, client) =>
    {
        const int ValueBytes = 400_000;
        ClusterAgent[] servers = cluster.RunningServers();
        for (int i = 0; i < servers.Length; i++) cluster.Network.CutLink(servers[i], servers[(i + 1) % servers.Length]);
        // These reads make the client agent find that all servers lag.
        for (int i = 0; i < 16; i++) await Task.WhenAll(client.Api.Get("/v1/kv/a?stale"), cluster.Delay(TimeSpan.FromMilliseconds(500)));
        cluster.Network.Heal();
        await cluster.PutAsync(leader, "a", "recovered");
        await cluster.Delay(TimeSpan.FromSeconds(secondsLater));

        cluster.Network.LimitUplink(client, bytesPerSecond: 100_000);
        long before = CountSent();
        await ExpectWithinAsync(cluster, 5, client.Api.Put("/v1/kv/large", new byte[ValueBytes]));
        Assert.InRange(CountSent() - before, ValueBytes, 1.1 * ValueBytes);

        long CountSent() => servers.Sum(server => cluster.Network.GetRequestBytes(client, server));
    });

    [Fact]
    public Task Large_write_on_a_slow_link_leaves_a_follower_that_is_cut_off() => RunAsync(async (cluster, _, server, client) =>
    {
        foreach (ClusterAgent other in cluster.RunningServers().Where(other => other != server)) cluster.Network.CutLink(server, other);
        cluster.Network.LimitUplink(client, bytesPerSecond: 100_000);
        // Each of the two uploads takes four seconds.
        Assert.True(await ExpectWithinAsync(cluster, 11, client.Api.Put("/v1/kv/large", new byte[400_000])) > 6, "the write did not move");
    });

    [Fact]
    public Task Prepared_query_passes_over_a_silent_datacenter_but_not_a_silent_server() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        const string Query = """{"Name":"db","Service":{"Service":"db","Failover":{"Datacenters":["dc2","dc3"]}}}""";
        ClusterAgent[] local = await cluster.StartServersAsync(1, Fast);
        ClusterAgent client = await cluster.StartClientAsync(local);
        ClusterAgent[] second = await StartRemoteAsync(cluster, "dc2", 2, local);
        await StartRemoteAsync(cluster, "dc3", 1, local);
        (await client.Api.Send(HttpMethod.Post, "/v1/query", Encoding.UTF8.GetBytes(Query))).Expect(200);
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(40);
        foreach (ClusterAgent server in second)
        {
            cluster.Network.CutLink(local[0], server);
            await ExpectAsync("dc2");
            cluster.Network.Heal();
            await cluster.Delay(TimeSpan.FromSeconds(3));
        }

        cluster.Network.Partition(second);
        for (int i = 0; i < 30; i++) await Task.WhenAll(ExpectAsync("dc3"), cluster.Delay(TimeSpan.FromMilliseconds(500)));

        async Task ExpectAsync(string datacenter)
        {
            Task<AgentResponse> lookup = client.Api.Get("/v1/query/db/execute?stale");
            await ExpectWithinAsync(cluster, 1.5, lookup);
            Assert.Equal(datacenter, (await lookup).Json.GetProperty("Datacenter").GetString());
        }
    });

    [Fact]
    public Task Large_read_crosses_the_wan_once() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        const int Keys = 12, ValueBytes = 250_000;
        ClusterAgent[] local = await cluster.StartServersAsync(3);
        ClusterAgent client = await cluster.StartClientAsync(local);
        ClusterAgent remote = (await StartRemoteAsync(cluster, "dc2", 1, local))[0];
        for (int i = 0; i < Keys; i++) (await remote.Api.Put($"/v1/kv/big/{i}", new byte[ValueBytes])).Expect(200);
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(150);
        long before = local.Sum(cluster.Network.GetRpcBytesTo);
        (await client.Api.Get("/v1/kv/big/?recurse&dc=dc2")).Expect(200);
        await cluster.Delay(TimeSpan.FromSeconds(5));
        Assert.InRange(local.Sum(cluster.Network.GetRpcBytesTo) - before, Keys * ValueBytes, (Keys + 2) * ValueBytes);
    });

    /// <summary>Starts a datacenter with the service <c>db</c>, and waits until all local servers know its servers.</summary>
    private static async Task<ClusterAgent[]> StartRemoteAsync(VirtualCluster cluster, string name, int count, ClusterAgent[] local)
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(count, $"-datacenter={name}", $"-retry-join-wan={local[0].Address}");
        (await servers[0].Api.Put("/v1/catalog/register", """{"Node":"n","Address":"192.0.2.1","Service":{"Service":"db"}}""")).Expect(200);
        foreach (ClusterAgent server in local)
        {
            await cluster.UntilAsync(
                async () => (await server.Api.Get("/v1/agent/members?wan=1")).Text.Split($".{name}\"").Length > count, $"routes to {name}");
        }

        await cluster.Delay(TimeSpan.FromSeconds(2));
        return servers;
    }

    /// <summary>Returns the seconds that a request still took to succeed.</summary>
    private static async Task<double> ExpectWithinAsync(VirtualCluster cluster, double seconds, Task<AgentResponse> request)
    {
        TimeSpan start = cluster.Elapsed;
        (await request).Expect(200);
        double took = (cluster.Elapsed - start).TotalSeconds;
        Assert.InRange(took, 0, seconds);
        return took;
    }

    /// <summary>Delivers the requests that have waited on a cut link, and waits until they have run.</summary>
    private static async Task ReleaseOriginalsAsync(VirtualCluster cluster)
    {
        cluster.Network.Heal();
        await cluster.Delay(TimeSpan.FromSeconds(3));
    }

    /// <param name="key">The idempotency key; empty for none.</param>
    private static async Task<AgentResponse> PutWithKeyAsync(ClusterAgent agent, string path, string body, string key)
    {
        using var content = new StringContent(body);
        if (key.Length > 0) content.Headers.Add("Idempotency-Key", key);
        AgentResponse response = await agent.Api.Send(HttpMethod.Put, path, content);
        Assert.False(response.Headers.ContainsKey("Idempotent-Replayed"));
        return response;
    }

    private static async Task ExpectLaterWriteToLastAsync(VirtualCluster cluster, ClusterAgent client, Action releaseOriginal)
    {
        await ExpectWithinAsync(cluster, 0.1, client.Api.Put("/v1/kv/a", "later"));
        releaseOriginal();
        await cluster.Delay(TimeSpan.FromSeconds(25));
        Assert.Equal("later", (await client.Api.Get("/v1/kv/a?raw&consistent")).Text);
    }

    /// <summary>Runs a test on three servers, and passes it the leader, a follower, and a client agent that uses this follower.</summary>
    private static Task RunAsync(
        Func<VirtualCluster, ClusterAgent, ClusterAgent, ClusterAgent, Task> test, bool hasIds = true, params string[] flags) =>
        VirtualCluster.RunAsync(seed: 0, async cluster =>
        {
            ClusterAgent[] servers = await cluster.StartServersAsync(3, hasIds ? [Fast, .. flags] : [Fast, ClusterSetup.LevelZero, .. flags]);
            ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), follower = cluster.FindFollower(leader);
            await cluster.Delay(TimeSpan.FromSeconds(3));
            ClusterAgent client = await cluster.StartClientAsync(servers, flags);
            await cluster.Delay(TimeSpan.FromSeconds(3));
            // The server that wins a hedged read becomes the preferred one.
            foreach (ClusterAgent other in servers.Where(other => other != follower)) cluster.Network.CutLink(client, other);
            (await client.Api.Get("/v1/kv/a?stale")).Expect(404);
            cluster.Network.Heal();
            await cluster.Delay(TimeSpan.FromSeconds(3));
            await cluster.PutAsync(client, "a", "unchanged");
            await test(cluster, leader, follower, client);
        });
}
