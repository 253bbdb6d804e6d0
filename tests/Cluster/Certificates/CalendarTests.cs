using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Certificates;

/// <summary>What a cluster does after days or years, with the default limits.</summary>
public sealed class CalendarTests
{
    private const string NewApi = "-hcl=api_version = \"1.21\"";

    [Fact]
    public Task Cluster_that_was_off_for_weeks_takes_back_a_server_that_starts_late() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, NewApi);
        await cluster.PutAsync(servers[0], "key", "value");
        await Task.WhenAll(servers.Select(static server => server.KillAsync()));
        cluster.Skip(TimeSpan.FromDays(20));

        await Task.WhenAll(servers[..2].Select(static server => server.StartAsync()));
        // Without min_quorum, the others remove the third server.
        await cluster.AgreeOnLeaderAsync(2);
        await servers[2].StartAsync();
        await cluster.UntilVotersAsync(servers[0], 3);
        await cluster.UntilAppliedAsync("key", "value");
    });

    [Fact]
    public Task Retired_server_stays_out_until_its_log_is_moved_away() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(4, NewApi);
        (ClusterAgent running, ClusterAgent retired) = (servers[0], servers[3]);
        await cluster.PutAsync(running, "key", "old");
        await retired.KillAsync();
        await cluster.AgreeOnLeaderAsync(3);
        cluster.Skip(TimeSpan.FromDays(8));
        await cluster.PutAsync(running, "key", "new");

        for (int start = 1; start <= 2; start++)
        {
            await retired.StartAsync();
            await cluster.UntilAsync(
                async () => (await running.Api.Get("/v1/operator/servers")).Text.Contains("move the raft directory", StringComparison.Ordinal),
                $"the fence after start {start}");
            Assert.Equal(3, (await running.GetRaftServersAsync()).Count);
            Assert.NotEqual("old", (await retired.Api.Get("/v1/kv/key?raw&stale")).Text);
            await retired.StopAsync();
        }

        Directory.Delete(Path.Combine(retired.DataDirectory, "raft"), recursive: true);
        await retired.StartAsync();
        await cluster.AgreeOnLeaderAsync(4);
    });

    [Theory]
    [InlineData(0, 3570, "the root certificate expires at")]
    [InlineData(0, 3700, "the root certificate has expired")]
    [InlineData(30, 0, "the root certificate is not valid before")]
    public Task Mesh_root_is_reported_until_it_is_rotated(int daysAhead, int days, string problem) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = cluster.Add("s1", "-server", "-bootstrap", NewApi);
        server.ClockOffset = TimeSpan.FromDays(daysAhead);
        await server.StartAsync();
        await cluster.UntilLoggedAsync(server, "member joined, marking health alive");
        server.ClockOffset = TimeSpan.FromDays(days);

        JsonElement finding = Assert.Single(await ListFindingsAsync(server));
        Assert.Contains(problem, finding.GetProperty("Message").GetString(), StringComparison.Ordinal);
        Assert.Equal("consul-fast connect ca rotate", finding.GetProperty("Remedy").GetString());

        (await server.Api.Put("/v1/connect/ca/configuration", """{"Provider":"consul","Config":{"RotationID":"1"}}""")).Expect(200);
        Assert.Empty(await ListFindingsAsync(server));
        (await server.Api.Get("/v1/agent/connect/ca/leaf/web")).Expect(200);

        // Only a new ID rotates.
        (await server.Api.Put("/v1/connect/ca/configuration", """{"Provider":"consul","Config":{"RotationID":"1","LeafCertTTL":"9h"}}""")).Expect(200);
        (await server.Api.Put("/v1/connect/ca/configuration", """{"Provider":"consul","Config":{}}""")).Expect(200);
        Assert.Equal(2, (await server.Api.Get("/v1/connect/ca/roots")).Json.GetProperty("Roots").GetArrayLength());
    });

    [Fact]
    public Task Auto_encrypt_replaces_a_certificate_from_the_future() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using var ca = new OperatorCa(cluster, "admin");
        ClusterAgent server = cluster.Add("s1", "-server", "-bootstrap", "-hcl=auto_encrypt { allow_tls = true }");
        ca.Configure(server);
        ClusterAgent client = cluster.Add("c1", $"-retry-join={server.Address}", $"-hcl=auto_encrypt {{ tls = true }} ca_file = \"{ca.CaFile}\"");
        await server.StartAsync();

        // The root must be from before the clock was ahead, because only an operator replaces it.
        await cluster.UntilAsync(async () => (await server.Api.Get("/v1/agent/connect/ca/leaf/web")).Status == 200, "the CA");
        server.ClockOffset = client.ClockOffset = TimeSpan.FromDays(2);
        await client.StartAsync();
        await cluster.PutAsync(client, "key", "2");

        await server.KillAsync();
        server.ClockOffset = client.ClockOffset = TimeSpan.Zero;
        await server.StartAsync();
        await cluster.PutAsync(client, "key", "3");
    });

    private static async Task<JsonElement[]> ListFindingsAsync(ClusterAgent server) =>
    [
        .. (await server.Api.Get("/v1/internal/ui/findings")).Expect(200).Json.GetProperty("Findings").EnumerateArray()
            .Where(static finding => finding.GetProperty("Severity").GetString() != "advisory"),
    ];
}
