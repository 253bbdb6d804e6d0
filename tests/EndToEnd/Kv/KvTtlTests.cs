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
        await File.WriteAllTextAsync(cluster.IntroFile("c1"), cluster.Issuer.GetToken("c1"));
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
}
