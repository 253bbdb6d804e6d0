using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Deletions by age while the servers' clocks are ahead.</summary>
public sealed class WrongClockTests
{
    private const string Management = "7d2c4b1a-9e8f-4a36-b5d0-1c6e3f9a8b27";

    private const string Acls =
        $$"""-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" default = "{{Management}}" } }""";

    private static readonly TimeSpan s_step = TimeSpan.FromDays(30);

    [Fact]
    public Task Tokens_and_history_outlive_a_wrong_clock_and_a_leader_change() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, Acls);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), follower = cluster.FindFollower(leader);
        foreach ((string key, string age) in new[] { ("long", "1h"), ("short", "30s") })
        {
            (await leader.Api.Put($"/v1/operator/kv-history/{key}", $$"""{"MaxAge":"{{age}}"}""")).Expect(200);
            await cluster.PutAsync(leader, key, "old");
            await cluster.PutAsync(leader, key, "new");
        }

        JsonElement token = (await leader.Api.Put("/v1/acl/token", """{"ExpirationTTL":"1h"}""")).Expect(200).Json;
        string self = $"/v1/acl/token/self?token={token.GetProperty("SecretID")}";
        foreach (ClusterAgent server in servers) server.ClockOffset = s_step;
        await cluster.UntilLoggedAsync(follower, "the clock stepped forward");
        await leader.KillAsync();
        await cluster.PutAsync(follower, "elected", "yes");
        await cluster.Delay(TimeSpan.FromMinutes(1));
        (await follower.Api.Get(self)).Expect(403);
        // What is really too old is still deleted.
        Assert.Equal(1, (await follower.Api.Get("/v1/kv-history/short")).Json.GetArrayLength());

        foreach (ClusterAgent server in servers) server.ClockOffset = TimeSpan.Zero;
        (await follower.Api.Get(self)).Expect(200);
        Assert.Equal(2, (await follower.Api.Get("/v1/kv-history/long")).Json.GetArrayLength());
    });

    [Fact]
    public Task Snapshots_are_deleted_only_by_count() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        string folder = Path.Combine(cluster.Directory, "backups");
        ClusterAgent server = (await cluster.StartServersAsync(
            1, $$"""-hcl=snapshot_schedule { path = "{{folder}}" interval = "1m" retain = 3 retain_time = "24h" }"""))[0];
        await SaveAsync(times: 1);
        await SaveAsync(times: 2);
        string[] earlier = List();
        server.ClockOffset = s_step;
        await SaveAsync(times: 3);
        Assert.Equal(earlier, List()[..^1]);
        await SaveAsync(times: 4);
        Assert.Equal(earlier[1..], List()[..^2]);

        string[] List() => [.. Directory.GetFiles(folder, "*.snap").Order(StringComparer.Ordinal)];

        async Task SaveAsync(int times)
        {
            await cluster.UntilLoggedAsync(server, "scheduled snapshot saved", times);
            await cluster.Delay(TimeSpan.FromSeconds(5));
        }
    });

    [Fact]
    [Trait("Suite", "Long")]
    public Task Previous_mesh_root_and_its_cross_signature_are_retained() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, "-hcl=connect { enabled = true }"))[0];
        await cluster.UntilAsync(async () => (await server.Api.Get("/v1/agent/connect/ca/leaf/web")).Status == 200, "the CA");
        (await server.Api.Put("/v1/connect/ca/configuration", """{"Provider":"consul","Config":{"RotationID":"1"}}""")).Expect(200);
        AgentResponse roots = await server.Api.Get("/v1/connect/ca/roots");
        Assert.Equal(2, roots.Json.GetProperty("Roots").GetArrayLength());

        server.ClockOffset = s_step;
        await cluster.Delay(TimeSpan.FromMinutes(61));
        Assert.Equal(roots.Text, (await server.Api.Get("/v1/connect/ca/roots")).Text);
    });
}
