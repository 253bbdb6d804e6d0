namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>The agent dials a scripted Consul 1.16 cluster.</summary>
public sealed class DialerTests
{
    private const string ClosedAddress = "10.0.1.100:8503";

    [Fact]
    public Task Secret_is_sent_once_and_only_to_a_verified_server() => RunAsync(async (_, server, east) =>
    {
        AgentResponse used = await server.EstablishAsync(east.CreateToken(east.Leader) with { EstablishmentSecret = $"{Guid.NewGuid()}" });
        Assert.Contains("a new peering token must be generated: invalid peering establishment secret", used.Expect(403).Text);
        Assert.Single(east.Exchanges);

        ScriptedToken token = east.CreateToken(east.Leader);
        (await server.EstablishAsync(token with { CA = [new ScriptedCa(east.Ca.TrustDomain).Pem] })).Expect(503);
        (await server.EstablishAsync(token with { ServerName = $"server.dc-other.peering.{east.Ca.TrustDomain}" })).Expect(503);
        Assert.Single(east.Exchanges);
    });

    [Fact]
    public Task Agent_finds_the_leader_and_subscribes_without_waiting() => RunAsync(async (cluster, server, east) =>
    {
        string follower = await east.AddServerAsync();
        ScriptedToken token = east.CreateToken(ClosedAddress, follower, east.Leader);
        (await server.EstablishAsync(token)).Expect(200);
        Assert.Equal("ESTABLISHING", await server.ReadStateAsync());
        JsonAssert.Equal(new { token.PeerID, token.EstablishmentSecret }, Assert.Single(east.Exchanges).Request);

        ScriptedStream stream = await east.AcceptAsync();
        Assert.Equal((east.Ca.ServerName, true), Assert.Single(east.Handshakes.Distinct()));
        Dictionary<string, string> headers = ((IncomingPeerCall)stream.Call).Headers;
        Assert.Equal(("POST", "https", "trailers"), (headers[":method"], headers[":scheme"], headers["te"]));
        Assert.StartsWith("application/grpc", headers["content-type"], StringComparison.Ordinal);
        Assert.False(headers.ContainsKey("x-consul-token"));
        stream.AssertSubscriptions(east.PeeringId, PeerWire.Service, PeerWire.ServiceList, PeerWire.Bundle, PeerWire.Addresses);
        Assert.Empty(stream.Responses);

        stream.Subscribe();
        PushedResource[] pushed = [stream.PushBundle(east.Ca.TrustDomain, east.Ca.Pem), stream.PushAddresses(follower, east.Leader)];
        await cluster.SettleAsync();
        stream.AssertAcknowledged(pushed);
        await stream.AssertInitialStateAsync(server);
        Assert.DoesNotContain((PeerWire.Addresses, "server-addrs"), stream.Resources.Keys);
        JsonAssert.Includes(
            new
            {
                State = "ACTIVE",
                token.PeerID,
                PeerCAPems = token.CA,
                PeerServerName = token.ServerName,
                PeerServerAddresses = new[] { follower, east.Leader },
                Remote = new { Datacenter = "dc-east" },
            },
            await server.ReadPeeringAsync());
        string shown = (await server.Api.Get("/v1/peerings")).Text + server.Agent.Log;
        Assert.DoesNotMatch($"{east.Secret}|{token.EstablishmentSecret}", shown);
    });

    [Fact]
    public Task Agent_follows_a_leader_that_was_not_in_the_token() => RunConnectedAsync(async (cluster, server, east, stream) =>
    {
        await server.WriteAsync("PUT", "/v1/catalog/register", new { Node = "n", Address = "10.2.0.1", Service = new { Service = "db" } });
        await server.ExportAsync("db");
        string later = await east.AddServerAsync();
        stream.PushAddresses(east.Leader, later);
        await cluster.SettleAsync();
        east.Leader = later;
        east.RejectAsFollower(stream.Call);

        stream = await AcceptAsync(cluster, east);
        Assert.NotEmpty(await server.ReadImportedAsync("web"));
        stream.AssertWellFormed();
        await stream.AssertInitialStateAsync(server);
        Assert.NotNull(stream.Resources[(PeerWire.Service, "db")]["Nodes"]);
        stream.PushServices("other");
        await cluster.SettleAsync();
        Assert.Empty(await server.ReadImportedAsync("web"));
    });

    [Fact]
    public Task Peering_survives_CA_rotations_and_lost_connections() => RunConnectedAsync(async (cluster, server, east, stream) =>
    {
        await server.RotateCaAsync();
        var next = new ScriptedCa(east.Ca.TrustDomain);
        stream.PushBundle(next.TrustDomain, east.Ca.Pem, next.Pem);
        await cluster.SettleAsync();
        Assert.Equal(2, (await server.ReadRootsAsync()).Length);
        await stream.AssertInitialStateAsync(server);
        JsonAssert.Equal(new[] { east.Ca.Pem, next.Pem }, (await server.ReadPeeringAsync())["PeerCAPems"]);

        east.Ca = next;
        await server.RestartAsync();
        stream = await AcceptAsync(cluster, east);
        Assert.NotEmpty(await server.ReadImportedAsync("web"));

        east.DropsStreams = true;
        stream.Dispose();
        await cluster.SettleAsync();
        Assert.Equal("FAILING", await server.ReadStateAsync());
        east.DropsStreams = false;
        await AcceptAsync(cluster, east);
        Assert.Equal("ACTIVE", await server.ReadStateAsync());
    });

    /// <summary>Consul keeps dialing with the old secret, which therefore stays valid.</summary>
    [Fact]
    public Task New_token_keeps_the_ID_and_replaces_the_secret() => RunConnectedAsync(async (cluster, server, east, _) =>
    {
        string? id = (string?)(await server.ReadPeeringAsync())["ID"];
        (await server.EstablishAsync(east.CreateToken(east.Leader))).Expect(200);
        await AcceptAsync(cluster, east);
        Assert.Equal(id, (string?)(await server.ReadPeeringAsync())["ID"]);
        await server.RestartAsync();
        await AcceptAsync(cluster, east);
    });

    [Fact]
    public Task Terminated_peering_stops_dialing_until_a_new_token() => RunConnectedAsync(async (cluster, server, east, stream) =>
    {
        stream.Send(new { Terminated = new { } });
        await cluster.SettleAsync();
        Assert.NotNull(stream.Status);
        Assert.Empty(await server.ReadImportedAsync("web"));
        int handshakes = east.Handshakes.Count;
        await cluster.Delay(TimeSpan.FromSeconds(10));
        await server.RestartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(5));
        Assert.Equal(("TERMINATED", handshakes), (await server.ReadStateAsync(), east.Handshakes.Count));

        // Only a manual address is dialed, whatever the acceptor sends.
        string follower = east.Leader;
        (east.PeeringId, east.Leader) = ($"{Guid.NewGuid()}", await east.AddServerAsync());
        (await server.EstablishAsync(east.CreateToken(follower) with { ManualServerAddresses = [east.Leader] })).Expect(200);
        stream = await AcceptAsync(cluster, east);
        PushedResource addresses = stream.PushAddresses(follower);
        await cluster.SettleAsync();
        stream.AssertAcknowledged(addresses);
        east.RejectAsFollower(stream.Call);
        await AcceptAsync(cluster, east);
        Assert.Equal(east.Leader, east.Exchanges.Last().Address);
        Assert.Empty(east.Redirects);
    });

    [Fact]
    public Task Deletion_sends_Terminated_and_removes_the_imports() => RunConnectedAsync(async (cluster, server, _, stream) =>
    {
        await server.WriteAsync("DELETE", "/v1/peering/east");
        await cluster.SettleAsync();
        Assert.Single(stream.Find("Terminated"));
        Assert.NotNull(stream.Status);
        // Consul's acceptor often never ends its side.
        await cluster.Delay(TimeSpan.FromSeconds(10));
        (await server.Api.Get("/v1/peering/east")).Expect(404);
        Assert.Empty(await server.ReadImportedAsync("web"));
    });

    private static Task RunAsync(Func<VirtualCluster, PeeredServer, ScriptedAcceptor, Task> test) =>
        VirtualCluster.RunAsync(1, async cluster =>
        {
            await using var east = new ScriptedAcceptor(cluster);
            await east.AddServerAsync();
            await test(cluster, await PeeredServer.StartAsync(cluster, "west"), east);
        });

    /// <summary>Runs a test on a peering over which the agent has imported <c>web</c>.</summary>
    private static Task RunConnectedAsync(Func<VirtualCluster, PeeredServer, ScriptedAcceptor, ScriptedStream, Task> test) =>
        RunAsync(async (cluster, server, east) =>
        {
            (await server.EstablishAsync(east.CreateToken(east.Leader))).Expect(200);
            ScriptedStream stream = await AcceptAsync(cluster, east);
            stream.PushServices("web");
            await cluster.SettleAsync();
            Assert.Equal(["web-0"], await server.ReadImportedAsync("web"));
            await test(cluster, server, east, stream);
        });

    private static async Task<ScriptedStream> AcceptAsync(VirtualCluster cluster, ScriptedAcceptor east)
    {
        ScriptedStream stream = await east.AcceptAsync();
        stream.Subscribe();
        await cluster.SettleAsync();
        return stream;
    }
}
