using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

public sealed class ReadReplicaTests
{
    private const string Token = ClosedCluster.Manager;
    private const string QuickVotes = """-hcl=autopilot { server_stabilization_time = "1ms" last_contact_threshold = "10s" }""";

    [Fact]
    public async Task A_client_reads_from_the_replica_and_falls_back_to_the_voter()
    {
        using var cluster = new ClosedCluster();
        using Agent voter = await Agent.StartAsync(new AgentOptions { NodeName = "s1", Flags = [cluster.ServerFlag, QuickVotes] });
        using Agent replica = ClosedCluster.Launch("r1", cluster.ServerFlag, "-server", "-read-replica", $"-retry-join={voter.LanAddress}");
        await File.WriteAllTextAsync(cluster.IntroFile("c1"), cluster.Issuer.GetToken("c1"));
        using Agent client = ClosedCluster.Launch(
            "c1", [.. cluster.ClientFlags("c1", voter.ServerPort), $$"""-hcl=acl { tokens { dns = "{{Token[6..]}}" } }"""]);
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        await Until.True(async () => await GaugeAsync(voter, "autopilot.healthy_read_replicas") == 1, "a healthy replica");

        // Only a follower reports a last contact, and only the replica has the subscription.
        await Until.True(
            async () => await client.Api.Get($"/v1/kv/k?{Token}&stale") is { Status: 200 } read && read.Headers["X-Consul-LastContact"] != "0",
            "a stale read from the replica, which may not have applied the write yet");
        Assert.Equal("0", await LastContactAsync(client, ""));
        (await client.Api.Get($"/v1/health/service/consul?stale&index=1&wait=1m&{Token}")).Expect(200);
        await Until.True(async () => await GaugeAsync(replica, "grpc.server.streams") == 1, "a subscription on the replica");

        JsonElement state = (await voter.Api.Get($"/v1/operator/autopilot/state?{Token}")).Expect(200).Json;
        JsonProperty listed = Assert.Single(state.GetProperty("Servers").EnumerateObject(), static each => each.Value.GetProperty("ReadReplica").GetBoolean());
        Assert.Equal(("non-voter", 1), (listed.Value.GetProperty("Status").GetString(), state.GetProperty("Voters").GetArrayLength()));
        Assert.Matches("r1 .* read-replica +false", (await client.Run("operator", "raft", "list-peers", $"-{Token}")).Out);
        Assert.DoesNotContain("non-voter", (await client.Run("doctor", $"-{Token}")).Out, StringComparison.Ordinal);
        AgentResponse transfer = await voter.Api.Send(HttpMethod.Post, $"/v1/operator/raft/transfer-leader?id={listed.Name}&{Token}");
        Assert.Contains("is not a voter", transfer.Text, StringComparison.Ordinal);

        await replica.KillAsync();
        Assert.Equal("0", await LastContactAsync(client, "stale"));
        await Until.True(
            async () => (await DnsClient.QueryAsync(client.DnsPort, "s1.node.consul", "A")).Answers.Length == 1, "a DNS answer");
        await Until.True(async () => await GaugeAsync(voter, "grpc.server.streams") == 1, "the subscription on the voter");
    }

    [Fact]
    public async Task A_voter_that_restarts_as_a_replica_is_demoted_unless_it_is_the_last()
    {
        const string AsReplica = """{"read_replica":true}""";
        using Agent first = LaunchServer("s1", """{"bootstrap":true}""", "-hcl=performance { raft_multiplier = 2 }");
        await first.WaitForLeader();
        // The long timeouts leave the elections to the first server.
        using Agent second = LaunchServer("s2", "{}", "-hcl=performance { raft_multiplier = 10 }", $"-retry-join={first.LanAddress}");
        await Until.True(() => IsVoterAsync(first, "s2"), "the promotion");

        await RestartAsync(second, AsReplica);
        await Until.True(() => first.Output.Contains("Demoting read replica"), "the demotion", 2 * Until.Deadline);
        await Until.True(async () => !await IsVoterAsync(first, "s2"), "a non-voter");
        await second.KillAsync();
        await ServerGroup.PutAsync(first, "written", "without the replica");

        await RestartAsync(first, AsReplica);
        Assert.Equal(1, await first.WaitForExit());
        Assert.Contains("the only voter of its cluster", first.Output.Text, StringComparison.Ordinal);
    }

    private static Agent LaunchServer(string name, string config, params string[] flags) => Agent.Launch(new AgentOptions
    {
        NodeName = name,
        Server = false,
        Config = config,
        Flags = ["-server", $"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=data", "-retry-interval=1s", QuickVotes, .. flags],
    });

    private static async Task RestartAsync(Agent server, string config)
    {
        await server.KillAsync();
        await File.WriteAllTextAsync(server.ConfigFile, config);
        server.Start();
    }

    private static async Task<bool> IsVoterAsync(Agent via, string name) =>
        (await ServerGroup.ConfigurationAsync(via)).TryGetValue(name, out JsonElement server) && server.GetProperty("Voter").GetBoolean();

    private static async Task<string> LastContactAsync(Agent client, string mode) =>
        (await client.Api.Get($"/v1/kv/k?{Token}&{mode}")).Expect(200).Headers["X-Consul-LastContact"];

    private static async Task<double?> GaugeAsync(Agent agent, string name) =>
        (await agent.Api.Get($"/v1/agent/metrics?{Token}")).Expect(200).Json.GetProperty("Gauges").EnumerateArray()
            .Where(gauge => gauge.GetProperty("Name").GetString()!.EndsWith(name, StringComparison.Ordinal))
            .Select(static gauge => gauge.GetProperty("Value") is { ValueKind: JsonValueKind.Number } value ? value.GetDouble() : (double?)null)
            .FirstOrDefault();
}
