using System.Diagnostics;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

public sealed class KvTtlTests
{
    private const string Token = ClosedCluster.Manager;

    [Fact]
    public async Task Keys_written_through_a_secured_client_expire_also_after_a_restart()
    {
        using var cluster = new ClosedCluster();
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [cluster.ServerFlag] });
        await File.WriteAllTextAsync(cluster.IntroFile("c1"), cluster.Issuer.TokenOf("c1"));
        using Agent client = ClosedCluster.Launch("c1", cluster.ClientFlags("c1", server.ServerPort));
        await ClosedCluster.WritesAsync(client.Api, client.Output);

        Assert.Contains("403", (await client.Run("kv", "put", "-ttl=1h", "long", "1")).Error, StringComparison.Ordinal);
        Assert.Contains("Success!", (await client.Run("kv", "put", $"-{Token}", "-ttl=1h", "long", "1")).Out, StringComparison.Ordinal);
        var sinceWrite = Stopwatch.StartNew();
        (await client.Api.Put($"/v1/kv/short?ttl=3s&{Token}", "1")).Expect(200);
        await server.KillAsync();
        await server.RestartAsync();
        await Until.True(async () => (await client.Api.Get($"/v1/kv/short?{Token}")).Status == 404, deadline: 2 * Until.Deadline);
        Assert.True(sinceWrite.Elapsed >= TimeSpan.FromSeconds(3), "the key expired early");
        Assert.Matches("TTL +1h0m0s\nExpiresAt +2", (await client.Run("kv", "get", $"-{Token}", "-detailed", "long")).Out);
    }

    [Fact]
    public async Task Key_survives_while_its_renewal_waits_for_a_leader_that_hangs()
    {
        string[] flags = ["-server", "-bootstrap-expect=3", "-retry-interval=1s", "-hcl=performance { raft_multiplier = 1 }"];
        using Agent one = ClosedCluster.Launch("s1", flags);
        using Agent two = ClosedCluster.Launch("s2", [.. flags, $"-retry-join={one.LanAddress}"]);
        using Agent three = ClosedCluster.Launch("s3", [.. flags, $"-retry-join={one.LanAddress}"]);
        Agent[] servers = [one, two, three];
        foreach (Agent server in servers) await ClosedCluster.WritesAsync(server.Api, server.Output);
        await Until.True(
            async () => await one.Api.Get("/v1/operator/autopilot/health") is { Status: 200 } health
                && health.Json.GetProperty("FailureTolerance").GetInt32() == 1,
            "three healthy voters");
        string address = (await one.Api.Get("/v1/status/leader")).Json.GetString()!;
        Agent leader = servers.Single(server => address == $"127.0.0.1:{server.ServerPort}");
        Agent follower = servers.First(server => server != leader);

        // The first TTL raises the state level. A follower retries interrupted writes only after it has applied that change.
        (await follower.Api.Put("/v1/kv/first?ttl=1h", "1")).Expect(200);
        await Until.True(async () => (await follower.Api.Get("/v1/kv/first?stale")).Status == 200, "the follower has the new level");
        (await follower.Api.Put("/v1/kv/alive?ttl=3s", "up")).Expect(200);
        ulong created = await ReadCreateIndexAsync();
        leader.Send(Signal.Stop);
        (await follower.Api.Put("/v1/kv/alive?ttl=1h", "up")).Expect(200);
        Assert.Equal(created, await ReadCreateIndexAsync());

        async Task<ulong> ReadCreateIndexAsync() =>
            (await follower.Api.Get("/v1/kv/alive")).Expect(200).Json[0].GetProperty("CreateIndex").GetUInt64();
    }
}
