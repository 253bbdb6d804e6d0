using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Creates, monitors and deletes peerings between two clusters of this product.</summary>
public sealed class PeeringManagementTests
{
    private const string HealthPath = "/v1/operator/peering-health";

    [Fact]
    public Task Followers_and_client_agents_manage_peerings_and_no_secret_is_shown() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east");
        PeeredServer[] servers = await PeeredServer.StartAsync(cluster, "west", [cluster.Add("w1"), cluster.Add("w2"), cluster.Add("w3")]);
        ClusterAgent leader = await cluster.FindLeaderAsync(servers[0].Agent);
        PeeredServer follower = servers.First(server => server.Agent != leader);
        var client = new PeeredServer(cluster, await cluster.StartClientAsync([leader], PeeredServer.CreateFlags("west")), "west");
        foreach (PeeredServer west in (PeeredServer[])[follower, client])
        {
            ScriptedToken token = await east.GenerateTokenAsync();
            (await west.EstablishAsync(token)).Expect(200);
            await cluster.UntilAsync(async () => await west.ReadStateAsync() == "ACTIVE", "the stream");
            Assert.Equal("ACTIVE", (string?)(await west.ReadAsync("/v1/peerings?stale"))[0]!["State"]);
            Assert.Equal(
                "a new peering token must be generated: invalid peering establishment secret", (await west.EstablishAsync(token)).Expect(403).Text);
            AgentResponse asAcceptor = await west.SendAsync("POST", "/v1/peering/token", new { PeerName = "east" });
            Assert.EndsWith("there is already an established peering", asAcceptor.Expect(500).Text, StringComparison.Ordinal);

            string secret = $"{JsonNode.Parse(Convert.FromBase64String(token.Encode()))!["EstablishmentSecret"]}";
            string shown = string.Concat(cluster.Agents.Select(static agent => agent.Log))
                + await west.ReadAsync(HealthPath) + await east.ReadAsync(HealthPath) + await east.ReadPeeringAsync();
            Assert.DoesNotContain(secret, shown, StringComparison.Ordinal);

            // The next round reuses the name immediately, on a terminated acceptor.
            await west.WriteAsync("DELETE", "/v1/peering/east");
            await cluster.UntilAsync(async () => await east.ReadStateAsync() == "TERMINATED", "the termination");
        }
    });

    [Fact]
    public Task Health_and_gauges_follow_the_stream() => VirtualCluster.RunAsync(1, async cluster =>
    {
        const string Telemetry = """-hcl=telemetry { disable_hostname = true prometheus_retention_time = "1h" }""";
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east", Telemetry);
        PeeredServer west = await PeeredServer.StartAsync(cluster, "west", Telemetry);
        ScriptedToken token = await east.GenerateTokenAsync();
        await UntilGaugeAsync(east, "healthy", "NaN");
        JsonAssert.Includes(new[] { new { State = "PENDING", Established = false, Problem = "" } }, await east.ReadAsync(HealthPath));

        (await west.EstablishAsync(token)).Expect(200);
        await east.WriteAsync("PUT", "/v1/catalog/register", new { Node = "n", Address = "10.1.0.1", Service = new { Service = "a" } });
        await east.ExportAsync("a", "b");
        await UntilGaugeAsync(west, "imported_services", "1");
        await UntilGaugeAsync(east, "exported_services", "2");
        await UntilGaugeAsync(west, "healthy", "1");
        await UntilGaugeAsync(east, "healthy", "1");
        string metrics = (await west.Api.Get("/v1/agent/metrics?format=prometheus")).Text;
        foreach (JsonNode recorded in File.ReadLines(RecordedClusters.GetPath("metrics.jsonl")).Select(static line => JsonNode.Parse(line)!))
        {
            string series = Assert.Single(metrics.Split('\n'), line => line.StartsWith($"{recorded["Name"]}{{".Replace('.', '_'), StringComparison.Ordinal));
            Assert.All(recorded["Labels"]!.AsObject(), label => Assert.Contains($"{label.Key}=\"", series, StringComparison.Ordinal));
        }

        // The acceptor deletes the peering while the dialer cannot be notified.
        cluster.Network.Partition(east.Agent);
        await cluster.UntilAsync(async () => await west.ReadStateAsync() == "FAILING", "the heartbeat timeout", TimeSpan.FromMinutes(3));
        JsonAssert.Includes(new[] { new { Healthy = true, Problem = "the connection was lost" } }, await west.ReadAsync(HealthPath));
        Assert.Equal(
            $"curl -H \"X-Consul-Token: $CONSUL_HTTP_TOKEN\" 'http://{west.Agent.Address}:8500{HealthPath}?pretty='",
            $"{(await west.ReadAsync("/v1/internal/ui/findings"))["Findings"]![0]!["Remedy"]}");
        await UntilGaugeAsync(west, "healthy", "0");
        await UntilGaugeAsync(east, "healthy", "0");
        await east.WriteAsync("DELETE", "/v1/peering/west");
        await UntilGaugeAsync(east, "healthy", "NaN");
        cluster.Network.Heal();
        await cluster.UntilAsync(async () => (bool)(await west.ReadAsync(HealthPath))[0]!["NeedsNewToken"]!, "the rejection");
        Assert.Contains("unknown PeerID", $"{(await west.ReadAsync(HealthPath))[0]!["LastError"]}", StringComparison.Ordinal);
        Assert.Contains("the peer deleted the peering", $"{await west.ReadAsync("/v1/internal/ui/findings")}", StringComparison.Ordinal);

        // A restart must not make a peering look unused.
        west.Agent.Flags.Add("-hcl=peering { enabled = false }");
        await west.RestartAsync();
        JsonAssert.Includes(
            new[] { new { Established = true, Healthy = false, Problem = "peering.enabled is false on the leader", ImportedServices = 1 } },
            await west.ReadAsync(HealthPath));

        Task UntilGaugeAsync(PeeredServer server, string name, string value) => cluster.UntilAsync(
            async () =>
            {
                await cluster.Delay(TimeSpan.FromSeconds(5));
                return (await server.Api.Get("/v1/agent/metrics?format=prometheus")).Text.Split('\n').Any(line =>
                    line.StartsWith($"consul_peering_{name}{{", StringComparison.Ordinal) && line.EndsWith($" {value}", StringComparison.Ordinal));
            },
            $"{name} to be {value} on {server.Side}", TimeSpan.FromMinutes(3));
    });

    [Theory]
    [InlineData(true, "the peer expects another secret")]
    [InlineData(false, "the peer has an unknown CA")]
    public Task Dialer_with_outdated_credentials_reports_that_it_needs_a_new_token(bool isRestored, string problem) => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east"), west = await PeeredServer.StartAsync(cluster, "west");
        await EstablishAsync();
        if (isRestored)
        {
            byte[] snapshot = (await west.Api.Get("/v1/snapshot")).Expect(200).Body;
            await EstablishAsync();
            (await west.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        }
        else
        {
            await west.Agent.KillAsync();
            await east.RotateCaAsync();
            await east.RotateCaAsync();
            await cluster.Delay(TimeSpan.FromSeconds(5));
            await west.Agent.StartAsync();
        }

        await cluster.UntilAsync(
            async () => (await west.Api.Get(HealthPath)).Text.Contains("\"NeedsNewToken\":true", StringComparison.Ordinal), "the advice");
        Assert.StartsWith(problem, $"{(await west.ReadAsync(HealthPath))[0]!["Problem"]}", StringComparison.Ordinal);
        await EstablishAsync();

        async Task EstablishAsync()
        {
            (await west.EstablishAsync(await east.GenerateTokenAsync())).Expect(200);
            await cluster.SettleAsync();
            Assert.Equal("ACTIVE", await west.ReadStateAsync());
        }
    });

    [Theory]
    [InlineData(false, 300, false)]
    [InlineData(true, 6, false)]
    [InlineData(true, 8, true)]
    public Task Dialer_that_missed_a_rotation_needs_a_new_token_after_a_week(bool missesRotation, int daysDown, bool needsToken) =>
        VirtualCluster.RunAsync(1, async cluster =>
        {
            PeeredServer east = await PeeredServer.StartAsync(cluster, "east"), west = await PeeredServer.StartAsync(cluster, "west");
            (await west.EstablishAsync(await east.GenerateTokenAsync())).Expect(200);
            await cluster.SettleAsync();
            if (missesRotation) await west.Agent.KillAsync();
            await east.RotateCaAsync();
            await cluster.Delay(TimeSpan.FromSeconds(5));
            if (!missesRotation) await west.Agent.KillAsync();
            cluster.Skip(TimeSpan.FromDays(daysDown));
            await west.Agent.StartAsync();

            if (needsToken)
            {
                await UntilHealthAsync("\"NeedsNewToken\":true");
                (await west.EstablishAsync(await east.GenerateTokenAsync())).Expect(200);
            }

            await UntilHealthAsync("\"State\":\"ACTIVE\"");

            Task UntilHealthAsync(string text) =>
                cluster.UntilAsync(async () => (await west.Api.Get(HealthPath)).Text.Contains(text, StringComparison.Ordinal), text);
        });

    [Theory]
    [InlineData("-hcl=connect { enabled = false }", "connect.enabled must be set to true")]
    [InlineData("-hcl=ports { grpc_tls = -1 }", "TLS for gRPC must be enabled")]
    [InlineData("-hcl=max_state_level = 2", "cluster peerings need")]
    public Task Unusable_token_is_rejected_and_stores_nothing(string flag, string error) => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, "-api-version=1.21", "-client=0.0.0.0", flag))[0];
        AgentResponse response = await server.Api.Send(HttpMethod.Post, "/v1/peering/token", """{"PeerName":"a"}"""u8.ToArray());
        Assert.Contains(error, response.Text, StringComparison.Ordinal);
        Assert.Equal("[]", (await server.Api.Get("/v1/peerings")).Text.Trim());
    });

    [Fact]
    public Task Rejected_establish_does_not_spend_the_token() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east"), west = await PeeredServer.StartAsync(cluster, "west");
        PeeredServer capped = await PeeredServer.StartAsync(cluster, "capped", "-hcl=max_state_level = 2");
        ScriptedToken token = await east.GenerateTokenAsync();
        (await capped.EstablishAsync(token)).Expect(400);
        await west.GenerateTokenAsync("taken");
        (await west.EstablishAsync(token, "taken")).Expect(500);

        JsonNode plaintext = JsonNode.Parse(Convert.FromBase64String(token.Encode()))!;
        plaintext["CA"] = null;
        AgentResponse rejected = await west.SendAsync(
            "POST", "/v1/peering/establish", new { PeerName = "east", PeeringToken = Encoding.UTF8.GetBytes(plaintext.ToJsonString()) });
        Assert.Contains("without TLS is not supported", rejected.Expect(500).Text, StringComparison.Ordinal);
        (await west.EstablishAsync(token)).Expect(200);
    });

    [Fact]
    public Task Token_that_replaces_another_peering_causes_a_warning() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east"), west = await PeeredServer.StartAsync(cluster, "west");
        PeeredServer north = await PeeredServer.StartAsync(cluster, "north");
        await EstablishAsync(east, "east");
        Assert.Null(await EstablishAsync(east, "east"));
        Assert.Contains("the peering east, which therefore stops working", await EstablishAsync(east, "second"), StringComparison.Ordinal);
        Assert.Contains("that cluster now receives its exports", await EstablishAsync(north, "second"), StringComparison.Ordinal);

        async Task<string?> EstablishAsync(PeeredServer acceptor, string name) =>
            (await west.EstablishAsync(await acceptor.GenerateTokenAsync("west"), name)).Expect(200).Headers.GetValueOrDefault("X-Consul-Warning");
    });

    [Fact]
    public Task Dialer_retries_after_waiting_for_the_first_certificate_of_a_slow_acceptor() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east"), west = await PeeredServer.StartAsync(cluster, "west");
        east.Agent.DiskDelay = TimeSpan.FromSeconds(3.5);

        Task<AgentResponse> establishing = west.EstablishAsync(await east.GenerateTokenAsync());
        await cluster.UntilLoggedAsync(east.Agent, "no peering certificate: the CA has not signed it yet");
        east.Agent.DiskDelay = TimeSpan.Zero;

        (await establishing).Expect(200);
        await cluster.UntilAsync(async () => await west.ReadStateAsync() == "ACTIVE", "the stream");
    });

    [Fact]
    public Task Exported_services_are_listed_with_wildcards_expanded() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east");
        await east.WriteAsync("PUT", "/v1/catalog/register", new { Node = "n", Address = "10.1.0.1", Service = new { Service = "web" } });
        await east.ExportAsync("*");
        JsonElement listed = (await east.Api.Get("/v1/exported-services")).Expect(200).Json;
        Assert.Equal("""[{"Service":"web","Consumers":{"Peers":["west"]}}]""", listed.GetRawText());
        (await east.Api.Get($"/v1/exported-services?token={await east.Api.CreateTokenAsync("peering = \"write\"")}")).Expect(403);
    });
}
