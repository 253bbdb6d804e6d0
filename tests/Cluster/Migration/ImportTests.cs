using System.Net;
using Consul.Fast.Cluster.Tests.Certificates;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Cluster.Tests;

/// <summary>
/// Starts three servers, at new addresses, on recorded directories of Consul 1.21. In the recording "deposed", s1 has the longest log, but
/// of an earlier term, with keys that were never acknowledged. In "leave", s3 and s1 left in turn, and s2 continued as the only voter.
/// </summary>
public sealed class ImportTests
{
    private const string Waiting = "is waiting for the import of Consul's data: ";

    /// <summary>The longest election timeout with <c>raft_multiplier = 1</c>, plus gossip and the transfer of the snapshot.</summary>
    private static readonly TimeSpan s_election = TimeSpan.FromSeconds(4);

    [Theory]
    [InlineData(0, 1, 2)]
    [InlineData(0, 2, 1)]
    [InlineData(1, 0, 2)]
    [InlineData(1, 2, 0)]
    [InlineData(2, 0, 1)]
    [InlineData(2, 1, 0)]
    public Task Servers_elect_a_leader_once_the_last_has_started(int first, int second, int last) => RunAsync(async (cluster, servers) =>
    {
        await servers[first].StartAsync();
        await servers[second].StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(15));
        TimeSpan before = cluster.Elapsed;
        string error = (await servers[first].Api.Get("/v1/kv/after?stale")).Expect(500).Text;
        Assert.InRange(cluster.Elapsed - before, TimeSpan.Zero, TimeSpan.FromSeconds(1));
        Assert.StartsWith($"No cluster leader: server {servers[first]} {Waiting}every voter", error, StringComparison.Ordinal);
        Assert.Contains($"missing: {ReadId(servers[last])} (last at 127.0.0.{last + 1}:8300). ", error, StringComparison.Ordinal);

        await servers[last].StartAsync();
        before = cluster.Elapsed;
        Task reads = Task.WhenAll(servers.Select(server => ReadUntilServedAsync(cluster, server)));
        await cluster.PutAsync(servers[last], "later", "1");
        Assert.InRange(cluster.Elapsed - before, TimeSpan.Zero, s_election);
        await reads;
        await AssertImportedAsync(cluster, servers);
        Assert.Equal(2, servers.Count(static server => server.Log.Contains("joining the cluster that imported", StringComparison.Ordinal)));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public Task Importer_does_not_wait_for_its_election_timeout(int first) => RunAsync(async (cluster, servers) =>
    {
        foreach (ClusterAgent server in servers) server.Flags.Add("-hcl=performance { raft_multiplier = 10 }");
        await servers[first].StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(15));
        foreach (ClusterAgent server in servers.Except([servers[first]])) await server.StartAsync();
        TimeSpan before = cluster.Elapsed;
        await cluster.PutAsync(servers[first], "later", "1");
        Assert.InRange(cluster.Elapsed - before, TimeSpan.Zero, TimeSpan.FromSeconds(2));
    });

    /// <summary>The followers have no Raft data yet, but have lost none.</summary>
    [Fact]
    public Task Importer_is_elected_although_a_voter_fails_before_the_election() => RunAsync(async (cluster, servers) =>
    {
        foreach (ClusterAgent server in servers) await server.StartAsync();
        await cluster.UntilAsync(() => Task.FromResult(servers.Any(HasState)), "the import");
        (ClusterAgent importer, ClusterAgent failed) = (servers.Single(HasState), servers.First(static server => !HasState(server)));
        await failed.KillAsync();
        Assert.Equal(3, importer.Server.Consensus.Configuration.Configuration.ListVoterIds().Length);
        Assert.False(await importer.Api.HasLeader());
        await cluster.PutAsync(importer, "later", "1");

        static bool HasState(ClusterAgent server) => server.Server.Consensus.Status.LastLogIndex > 0;
    });

    [Theory]
    [InlineData(ProtocolMode.Raft)]
    [InlineData(ProtocolMode.Grpc)]
    public Task Connections_are_closed_only_while_the_import_waits(ProtocolMode mode) => RunAsync(async (cluster, servers) =>
    {
        await servers[0].StartAsync();
        Assert.True(await IsClosedAsync());
        foreach (ClusterAgent server in servers[1..]) await server.StartAsync();
        await AssertImportedAsync(cluster, servers);
        Assert.False(await IsClosedAsync());

        async Task<bool> IsClosedAsync()
        {
            await using Stream connection = await servers[0].ConnectAsync(8300, CancellationToken.None);
            await connection.WriteAsync(new[] { (byte)mode });
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1), cluster.Time);
            Exception? error = await Record.ExceptionAsync(() => connection.CopyToAsync(Stream.Null, limit.Token));
            return error is not OperationCanceledException;
        }
    });

    /// <summary>The start times vary, because a waiting server queries the CA roots once a second.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(350)]
    [InlineData(700)]
    public Task Auto_encrypt_client_is_accepted_as_soon_as_there_is_a_leader(int milliseconds) => RunAsync(async (cluster, servers) =>
    {
        using var ca = new OperatorCa(cluster, "admin");
        foreach (ClusterAgent server in servers)
        {
            await cluster.Delay(TimeSpan.FromMilliseconds(milliseconds));
            ca.Configure(server);
            server.Flags.Add("-hcl=auto_encrypt { allow_tls = true }");
            await server.StartAsync();
        }

        foreach (ClusterAgent server in servers) await ReadUntilServedAsync(cluster, server);
        ClusterAgent client = cluster.Add(
            "c1", IPAddress.Parse("10.0.0.9"), $"-retry-join={servers[0].Address}",
            $"-hcl=auto_encrypt {{ tls = true }} ca_file = \"{ca.CaFile}\"");
        await client.StartAsync();
        await cluster.PutAsync(client, "later", "1");
        Assert.All(servers, static server => Assert.DoesNotContain("TLS handshake failed", server.Log, StringComparison.Ordinal));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(200)]
    [InlineData(600)]
    [InlineData(1500)]
    public Task Move_continues_after_all_servers_crash(int milliseconds) => RunAsync(async (cluster, servers) =>
    {
        foreach (ClusterAgent server in servers) await server.StartAsync();
        await cluster.Delay(TimeSpan.FromMilliseconds(milliseconds));
        foreach (ClusterAgent server in servers) await server.KillAsync();
        foreach (ClusterAgent server in servers.Reverse()) await server.StartAsync();
        await AssertImportedAsync(cluster, servers);
    });

    [Fact]
    public Task Server_that_loses_its_state_joins_again_and_never_imports() => RunAsync(async (cluster, servers) =>
    {
        foreach (ClusterAgent server in servers) await server.StartAsync();
        await AssertImportedAsync(cluster, servers);
        foreach (ClusterAgent server in servers)
        {
            await cluster.PutAsync(server, "later", server.Name);
            await cluster.UntilAppliedAsync("later", server.Name);
            foreach (ClusterAgent each in servers) await each.StopAsync();
            Directory.Delete(Path.Combine(server.DataDirectory, "raft-fast"), recursive: true);
            await server.StartAsync();
            await cluster.UntilLoggedAsync(server, "has none of its data");
            foreach (ClusterAgent other in servers.Except([server])) await other.StartAsync();
            await cluster.UntilAppliedAsync("later", server.Name);
        }
    });

    [Fact]
    public Task Empty_servers_do_not_count_until_peers_json_omits_the_lost_voter() => RunAsync(async (cluster, servers) =>
    {
        Directory.Delete(Path.Combine(servers[2].DataDirectory, "raft"), recursive: true);
        ClusterAgent[] empty = [servers[2], cluster.Add("s4", [.. servers[2].Flags]), cluster.Add("s5", [.. servers[2].Flags])];
        foreach (ClusterAgent server in cluster.Agents) await server.StartAsync();
        await cluster.UntilLoggedAsync(servers[0], "missing: s3 (runs without Consul's data)");
        await cluster.Delay(TimeSpan.FromMinutes(3));
        foreach (ClusterAgent each in empty) Assert.Equal(0, (await each.Api.Get("/v1/status/peers")).Expect(200).Json.GetArrayLength());

        foreach (ClusterAgent server in empty[1..]) await server.LeaveAsync();
        string peers =
            string.Join(',', servers[..2].Select(static each => $$"""{"id":"{{ReadId(each)}}","address":"{{each.Address}}:8300"}"""));
        foreach (ClusterAgent server in servers[..2])
        {
            await server.StopAsync();
            File.WriteAllText(Path.Combine(server.DataDirectory, "raft", "peers.json"), $"[{peers}]");
            await server.StartAsync();
        }

        await AssertImportedAsync(cluster, servers);
    });

    [Fact]
    public Task Cluster_starts_at_the_level_that_every_server_allows() => RunAsync(async (cluster, servers) =>
    {
        servers[0].Flags.Add("-hcl=max_state_level = 4");
        foreach (ClusterAgent server in servers) await server.StartAsync();
        await AssertImportedAsync(cluster, servers);
        Assert.All(servers, static server => Assert.Equal(4, server.Server.Store.Current.Level));

        foreach (ClusterAgent server in servers) await server.StopAsync();
        servers[0].Flags.Remove("-hcl=max_state_level = 4");
        foreach (ClusterAgent server in servers) await server.StartAsync();
        await AssertImportedAsync(cluster, servers);
        Assert.All(servers, static server => Assert.Equal(4, server.Server.Store.Current.Level));
    });

    [Fact]
    public Task Servers_that_left_follow_the_last_voter() => RunAsync(
        async (cluster, servers) =>
        {
            await servers[2].StartAsync();
            await servers[0].StartAsync();
            await cluster.Delay(TimeSpan.FromSeconds(15));
            foreach (ClusterAgent server in cluster.RunningServers())
                Assert.Contains(Waiting, (await server.Api.Put("/v1/kv/early", "1")).Expect(500).Text, StringComparison.Ordinal);
            await servers[1].StartAsync();
            await cluster.AgreeOnLeaderAsync(3);
            await cluster.UntilVotersAsync(servers[0], 3);
            Assert.True((await servers[2].Api.Get("/v1/kv/?keys&stale")).Expect(200).Index > 500);
        },
        "1.21-leave");

    [Fact]
    public Task Servers_import_at_each_others_recorded_addresses() => RunAsync(
        async (cluster, servers) =>
        {
            foreach (ClusterAgent server in servers) await server.StartAsync();
            await AssertImportedAsync(cluster, servers);
        },
        addresses: ["127.0.0.2", "127.0.0.3", "127.0.0.1"]);

    private static string ReadId(ClusterAgent server) => File.ReadAllText(Path.Combine(server.DataDirectory, "node-id"));

    /// <summary>A server that still lacks the state may fail a stale read, but must not report that the key is missing.</summary>
    private static async Task ReadUntilServedAsync(VirtualCluster cluster, ClusterAgent server)
    {
        int status = 500;
        await cluster.UntilAsync(async () => (status = (await server.Api.Get("/v1/kv/after?stale")).Status) != 500, "a stale read");
        Assert.Equal(200, status);
    }

    private static async Task AssertImportedAsync(VirtualCluster cluster, ClusterAgent[] servers)
    {
        await cluster.AgreeOnLeaderAsync(3);
        await cluster.UntilVotersAsync(servers[0], 3);
        foreach (ClusterAgent server in servers)
        {
            (await server.Api.Get("/v1/kv/after?stale")).Expect(200);
            (await server.Api.Get("/v1/kv/unacknowledged/?keys&stale")).Expect(404);
        }
    }

    private static Task RunAsync(
        Func<VirtualCluster, ClusterAgent[], Task> test, string recording = "1.21-deposed", string[]? addresses = null) =>
        VirtualCluster.RunAsync(seed: 0, cluster =>
        {
            addresses ??= ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
            string[] flags =
            [
                "-server", "-bootstrap-expect=3", "-retry-interval=1s", "-hcl=performance { raft_multiplier = 1 }",
                .. addresses.Select(static address => $"-retry-join={address}"),
            ];
            ClusterAgent[] servers = [.. addresses.Select((address, i) => cluster.Add($"s{i + 1}", IPAddress.Parse(address), flags))];
            foreach (ClusterAgent server in servers) ConsulRecording.Extract(recording, server.DataDirectory, server.Name);
            return test(cluster, servers);
        });
}
