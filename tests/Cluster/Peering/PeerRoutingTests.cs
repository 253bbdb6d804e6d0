using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Tests how a dialer finds and verifies the acceptor's leader, with Consul.Fast on both sides.</summary>
public sealed class PeerRoutingTests
{
    private const string Unreachable = "10.0.9.9";

    [Fact]
    public Task Follower_names_a_leader_that_the_dialer_does_not_know() => VirtualCluster.RunAsync(1, static async cluster =>
    {
        ClusterAgent[] servers = await StartAsync(cluster, 3, "east");
        ClusterAgent leader = await cluster.FindLeaderAsync(servers[0]), west = (await StartAsync(cluster, 1, "west"))[0];
        JsonNode token = await GenerateAsync(leader);
        token["ServerAddresses"] = new JsonArray($"{servers.First(server => server != leader).Address}:8503");
        await EstablishAsync(cluster, west, token);
    });

    /// <summary>A gateway passes the TLS connection through, so the acceptor's server stands in for one.</summary>
    [Fact]
    public Task Dialer_tries_its_gateways_first_and_then_the_peer() => VirtualCluster.RunAsync(1, static async cluster =>
    {
        ClusterAgent east = (await StartAsync(cluster, 1, "east"))[0], west = (await StartAsync(cluster, 1, "west"))[0];
        await UseGatewayAsync(west, east.Address.ToString());
        JsonNode token = await GenerateAsync(east);
        token["ManualServerAddresses"] = new JsonArray(Unreachable + ":8503");
        await EstablishAsync(cluster, west, token);

        await UseGatewayAsync(west, Unreachable);
        await EstablishAsync(cluster, west, await GenerateAsync(east));
    });

    [Fact]
    public Task Gateways_learn_the_route_before_the_exchange_and_a_failure_leaves_the_earlier_peering() => VirtualCluster.RunAsync(1, static async cluster =>
    {
        ClusterAgent east = (await StartAsync(cluster, 1, "east"))[0], west = (await StartAsync(cluster, 1, "west"))[0];
        await EstablishAsync(cluster, west, await GenerateAsync(east));
        await UseGatewayAsync(west, Unreachable);
        ClusterPeering earlier = Assert.Single(ListRecords(west));
        JsonNode token = await GenerateAsync(east);
        token["ManualServerAddresses"] = new JsonArray(Unreachable + ":8443");

        Task<AgentResponse> attempt = SendTokenAsync(west, token);
        await cluster.Delay(TimeSpan.FromSeconds(1));
        ClusterPeering route = ListRecords(west)[0];
        Assert.Equal((earlier.PeerServerName, Unreachable + ":8443"), (route.PeerServerName, Assert.Single(route.DialedAddresses)));
        Assert.Equal(1, (await west.Api.Get("/v1/peerings")).Json.GetArrayLength());
        Assert.Equal(1, (await west.Api.Get("/v1/operator/peering-health")).Json.GetArrayLength());

        Assert.NotEqual(200, (await attempt).Status);
        await cluster.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal([earlier], ListRecords(west));
        Assert.Equal("ACTIVE", (await west.Api.Get("/v1/peering/east")).Json.GetProperty("State").GetString());
    });

    [Fact]
    public Task Next_leader_removes_the_route_of_an_interrupted_request() => VirtualCluster.RunAsync(1, static async cluster =>
    {
        ClusterAgent east = (await StartAsync(cluster, 1, "east"))[0];
        ClusterAgent[] servers = await StartAsync(cluster, 3, "west");
        ClusterAgent leader = await cluster.FindLeaderAsync(servers[0]), follower = servers.First(server => server != leader);
        await UseGatewayAsync(leader, Unreachable);
        Task attempt = SendTokenAsync(leader, await GenerateAsync(east));
        await cluster.Delay(TimeSpan.FromSeconds(1));
        await leader.KillAsync();
        await attempt.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.True(Assert.Single(ListRecords(follower)).IsProvisional);
        await cluster.UntilAsync(() => Task.FromResult(ListRecords(follower).Count == 0), "the removal", TimeSpan.FromSeconds(90));
    });

    [Fact]
    public Task Either_root_verifies_the_server_after_a_rotation() => VirtualCluster.RunAsync(1, static async cluster =>
    {
        ClusterAgent east = (await StartAsync(cluster, 1, "east"))[0], west = (await StartAsync(cluster, 1, "west"))[0];
        await GenerateAsync(east);
        await cluster.Delay(TimeSpan.FromSeconds(2));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string configuration = JsonSerializer.Serialize(new { Provider = "consul", Config = new { PrivateKey = key.ExportECPrivateKeyPem() } });
        (await east.Api.Put("/v1/connect/ca/configuration", configuration)).Expect(200);
        await cluster.Delay(TimeSpan.FromSeconds(2));
        for (int root = 0; root < 2; root++)
        {
            JsonNode token = await GenerateAsync(east);
            token["CA"] = new JsonArray(token["CA"]![root]!.DeepClone());
            await EstablishAsync(cluster, west, token);
        }
    });

    [Fact]
    public Task Dialer_learns_of_a_deletion_that_it_missed() => VirtualCluster.RunAsync(1, static async cluster =>
    {
        ClusterAgent east = (await StartAsync(cluster, 1, "east"))[0], west = (await StartAsync(cluster, 1, "west"))[0];
        await EstablishAsync(cluster, west, await GenerateAsync(east));
        await west.KillAsync();
        (await east.Api.Delete("/v1/peering/west")).Expect(200);
        await cluster.UntilAsync(async () => (await east.Api.Get("/v1/peering/west")).Status == 404, "the deletion");
        // The restart discards the server's certificate, and no peering is left that would need one.
        await east.KillAsync();
        await east.StartAsync();
        await west.StartAsync();
        await cluster.UntilAsync(
            async () => (await west.Api.Get("/v1/operator/peering-health")).Text is var health
                && health.Contains("unknown PeerID", StringComparison.Ordinal) && health.Contains("\"NeedsNewToken\":true", StringComparison.Ordinal),
            "the dialer to report the deletion");
    });

    [Fact]
    public Task Only_a_server_obtains_a_peering_certificate() => VirtualCluster.RunAsync(1, static async cluster =>
    {
        ClusterAgent east = (await StartAsync(cluster, 1, "east"))[0];
        string domain = (await east.Api.Get("/v1/connect/ca/roots")).Json.GetProperty("TrustDomain").GetString()!;
        using var key = SigningKey.Create();
        string csr = SigningRequest.Create(new SpiffeServer(domain, "east"), key, [PeeringNames.ServerName("east", domain)]);
        using var timers = new TimerWheel(cluster.Time);
        var tcp = new TcpDialer { Network = cluster.Network.AddHost(new IPAddress([10, 0, 2, 1]), cluster.Time) };
        await using var pool = new RpcPool(new RpcDialer(tcp), new RpcPoolSettings { Datacenter = "east" }, timers, NullLogger.Instance);
        foreach (string proof in new[] { "", "", new string('A', 64) })
        {
            RpcResponse<RpcResult<string>> response = await pool.CallAsync(
                new RpcServerAddress("east", east.Name, new IPEndPoint(east.Address, 8300), 2), PeerStreamMethods.SignServer.Call,
                new ServerSignRequest { Csr = csr, Proof = proof }, CancellationToken.None);
            Assert.EndsWith("Permission denied", response.Error, StringComparison.Ordinal);
        }
    });

    private static async Task<ClusterAgent[]> StartAsync(VirtualCluster cluster, int count, string datacenter)
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(
            count, $"-datacenter={datacenter}", "-api-version=1.21", "-client=0.0.0.0", "-hcl=performance { raft_multiplier = 1 }");
        await cluster.UntilAsync(
            async () => (await servers[0].Api.Get("/v1/catalog/service/consul")).Json.GetArrayLength() == count, "the servers' registration");
        return servers;
    }

    private static async Task<JsonNode> GenerateAsync(ClusterAgent acceptor)
    {
        AgentResponse response = await acceptor.Api.Send(HttpMethod.Post, "/v1/peering/token", """{"PeerName": "west"}"""u8.ToArray());
        return JsonNode.Parse(response.Expect(200).Json.GetProperty("PeeringToken").GetBytesFromBase64())!;
    }

    private static IReadOnlyList<ClusterPeering> ListRecords(ClusterAgent server) => server.Server.Store.Current.Peerings(watches: null).Value;

    private static async Task UseGatewayAsync(ClusterAgent dialer, string address)
    {
        (await dialer.Api.Put("/v1/config", """{"Kind": "mesh", "Peering": {"PeerThroughMeshGateways": true}}""")).Expect(200);
        (await dialer.Api.Put("/v1/catalog/register", JsonSerializer.Serialize(
            new { Node = "g", Address = address, Service = new { Kind = "mesh-gateway", Service = "gateway", Port = 8503 } }))).Expect(200);
    }

    private static Task<AgentResponse> SendTokenAsync(ClusterAgent dialer, JsonNode token) => dialer.Api.Send(
        HttpMethod.Post, "/v1/peering/establish",
        JsonSerializer.SerializeToUtf8Bytes(new { PeerName = "east", PeeringToken = Encoding.UTF8.GetBytes(token.ToJsonString()) }));

    /// <summary>Waits for the stream with the new secret: the earlier one, if there is any, ends within the delay.</summary>
    private static async Task EstablishAsync(VirtualCluster cluster, ClusterAgent dialer, JsonNode token)
    {
        (await SendTokenAsync(dialer, token)).Expect(200);
        await cluster.Delay(TimeSpan.FromMilliseconds(100));
        Assert.Equal("ESTABLISHING", await ReadStateAsync());
        await cluster.UntilAsync(async () => await ReadStateAsync() == "ACTIVE", "the stream");

        async Task<string?> ReadStateAsync() => (await dialer.Api.Get("/v1/peering/east")).Json.GetProperty("State").GetString();
    }
}
