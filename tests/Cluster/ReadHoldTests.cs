using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>How long requests wait for a leader, with the default timing.</summary>
public sealed class ReadHoldTests
{
    private const string Key = "/v1/kv/color";

    [Fact]
    public Task Default_reads_outlast_an_election_that_exceeds_the_hold_timeout() => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        ClusterAgent client = await cluster.StartClientAsync(servers), remote = await StartOtherDatacenterAsync(cluster, servers[0]);
        ulong index = await WriteAsync(cluster, client);
        ClusterAgent leader = await cluster.FindLeaderAsync(servers[0]);
        ClusterAgent[] followers = [.. servers.Where(server => server != leader)];
        List<Task<AgentResponse>> reads = [];
        SendReads($"index={index}&wait=16s&");
        await cluster.Delay(TimeSpan.FromSeconds(1));

        await leader.KillAsync();
        cluster.Network.Partition(followers[1]);
        SendReads("");
        await cluster.Delay(TimeSpan.FromSeconds(10));
        Assert.Empty(await Task.WhenAll(reads.Where(static read => read.IsCompleted)));
        cluster.Network.Heal();
        Assert.All(await Task.WhenAll(reads), static read => Assert.Equal((200, "blue"), (read.Status, read.Text)));

        void SendReads(string options) =>
            reads.AddRange(new[] { followers[0], client, remote }.Select(agent => agent.Api.Get($"{Key}?{options}raw&dc=dc1")));
    });

    [Theory]
    [InlineData("", 21)]
    [InlineData("""rpc_hold_timeout = "7s" """, 7)]
    public Task Only_default_reads_wait_as_long_as_writes(string setting, int readSeconds) => VirtualCluster.RunAsync(1, async cluster =>
    {
        string flag = $"-hcl=performance {{ {setting} }}";
        ClusterAgent[] servers = await cluster.StartServersAsync(3, flag);
        ClusterAgent client = await cluster.StartClientAsync(servers, flag);
        ClusterAgent remote = await StartOtherDatacenterAsync(cluster, servers[0], flag);
        ulong index = await WriteAsync(cluster, client);
        JsonElement session = (await servers[0].Api.Put("/v1/session/create", """{"TTL":"1h"}""")).Expect(200).Json.GetProperty("ID");
        // A client agent holds the rows of a prefix that is this large, and requests only their changes.
        await cluster.PutAsync(client, "large/key", new string('v', 4096));
        string prefixWatch = $"/v1/kv/large/?recurse&index={(await client.Api.Get("/v1/kv/large/?recurse")).Index}";
        for (int round = 0; round < 2; round++) (await client.Api.Get($"{prefixWatch}&wait=10ms")).Expect(200);
        ClusterAgent survivor = cluster.FindFollower(await cluster.FindLeaderAsync(servers[0]));
        foreach (ClusterAgent server in servers.Where(server => server != survivor)) await server.KillAsync();
        await cluster.Delay(TimeSpan.FromSeconds(15));

        List<Task> failures = [ExpectFailureAsync(remote.Api.Get($"{Key}?dc=dc1"), readSeconds)];
        foreach (ClusterAgent agent in new[] { survivor, client })
        {
            failures.AddRange(
                ExpectFailureAsync(agent.Api.Get(Key), readSeconds),
                ExpectFailureAsync(agent.Api.Get("/v1/health/service/consul?passing"), readSeconds),
                ExpectFailureAsync(agent.Api.Get($"{Key}?index={index}"), readSeconds),
                ExpectFailureAsync(agent.Api.Get(prefixWatch), readSeconds),
                ExpectFailureAsync(agent.Api.Put(Key, "green"), 21),
                ExpectFailureAsync(agent.Api.Get($"{Key}?consistent"), 7),
                ExpectFailureAsync(agent.Api.Get($"{Key}?consistent&index={index}"), 7),
                ExpectFailureAsync(agent.Api.Get("/v1/catalog/nodes?max_stale=1s"), 7),
                ExpectFailureAsync(agent.Api.Put($"/v1/session/renew/{session}"), 7));
        }

        TimeSpan sentAt = cluster.Elapsed;
        (await survivor.Api.Get("/v1/internal/ui/nodes")).Expect(200);
        Assert.InRange((cluster.Elapsed - sentAt).TotalSeconds, 6.9, 8);
        await Task.WhenAll(failures);

        async Task ExpectFailureAsync(
            Task<AgentResponse> request, int seconds, [CallerArgumentExpression(nameof(request))] string name = "")
        {
            TimeSpan start = cluster.Elapsed;
            (await request).Expect(500);
            double took = (cluster.Elapsed - start).TotalSeconds;
            Assert.True(took >= seconds - 0.1 && took < seconds + 3, $"{name} failed after {took} s instead of {seconds}");
        }
    });

    private static async Task<ulong> WriteAsync(VirtualCluster cluster, ClusterAgent agent)
    {
        await cluster.PutAsync(agent, "color", "blue");
        return (await agent.Api.Get(Key)).Expect(200).Json[0].GetProperty("ModifyIndex").GetUInt64();
    }

    private static async Task<ClusterAgent> StartOtherDatacenterAsync(VirtualCluster cluster, ClusterAgent first, params string[] flags)
    {
        ClusterAgent server = cluster.Add(
            "remote", ["-server", "-bootstrap-expect=1", "-datacenter=dc2", $"-retry-join-wan={first.Address}", .. flags]);
        await server.StartAsync();
        await cluster.UntilAsync(async () => (await server.Api.Get("/v1/agent/members?wan=1")).Json.GetArrayLength() == 4, "the WAN pool");
        return server;
    }
}
