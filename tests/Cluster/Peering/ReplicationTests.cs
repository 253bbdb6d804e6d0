using System.Text.Json.Nodes;
using static Consul.Fast.Tests.Harness.PeerWire;
using static Consul.Fast.Tests.Harness.ScriptedStream;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// The agent exchanges services with a scripted Consul 1.16 cluster: as the acceptor <c>east</c>, or as the dialer <c>west</c>.
/// </summary>
public sealed class ReplicationTests
{
    [Theory]
    [InlineData("east")]
    [InlineData("west")]
    public Task Agent_sends_and_serves_what_Consul_did(string side) =>
        RunAsync(side, static (cluster, server, stream) => new ReplicationReplay(cluster, server, stream).RunAsync());

    [Theory]
    [InlineData("east")]
    [InlineData("west")]
    public Task Stream_survives_invalid_resources_and_NACKs(string side) => RunAsync(side, async (cluster, server, stream) =>
    {
        (int Code, PushedResource Pushed)[] invalid =
        [
            (3, stream.Push(TypePrefix + "Unknown", "x", "0801")),
            (3, stream.Push(Service, "x", null, static response => response.Remove("Nonce"))),
            (3, stream.Push(Service, "x", null, static response => response.Remove("Resource"))),
            (3, stream.Push(Service, "x", null, static response => response.Remove("Operation"))),
            (3, stream.Push(Service, "x", null, static response => response["Operation"] = 2)),
            (13, stream.Push(Service, "x", null, static response => response["Resource"]!["TypeURL"] = ServiceList)),
            (13, stream.Push(Service, "x", "0a0501")),
            (13, stream.Push(Service, "x", new { Nodes = new[] { new { Service = new { ID = "x", Service = "x" } } } })),
        ];
        const string UnknownField = "f80701";
        string foreign = Convert.ToHexString(Encode("ExportedService", CreateInstances("far", 2, peerName: "other"))) + UnknownField;
        PushedResource[] valid = [stream.PushList("far"), stream.Push(Service, "far", foreign)];
        await cluster.SettleAsync();
        foreach ((int code, PushedResource pushed) in invalid)
            JsonAssert.Includes(
                new { ResourceURL = pushed.Url, Error = new { Code = code } }, stream.FindReply(pushed), $"NACK {pushed.Nonce}");
        stream.AssertAcknowledged(valid);
        var imported = new { Node = new { PeerName = server.Peer }, Service = new { PeerName = server.Peer } };
        JsonAssert.Includes(new[] { imported, imported }, await server.ReadAsync($"/v1/health/service/far?peer={server.Peer}"));

        stream.Rejects = true;
        await server.WriteAsync("PUT", "/v1/catalog/register", new { Node = "n", Address = "10.1.0.1", Service = new { Service = "db" } });
        await server.ExportAsync("*");
        await cluster.Delay(TimeSpan.FromSeconds(31));
        Assert.Null(stream.Status);
        JsonAssert.Equal(new { Services = new[] { "db" } }, stream.Resources[(ServiceList, "exported-service-list")]);
        DateTimeOffset[] heartbeats = [.. stream.Received.Where(static m => m.Json.ContainsKey("Heartbeat")).Select(static m => m.Time)];
        Assert.InRange((heartbeats[^1] - heartbeats[^2]).TotalSeconds, 14, 16);
        JsonNode status = (await server.ReadPeeringAsync())["StreamStatus"]!;
        Assert.All(["LastHeartbeat", "LastReceive", "LastSend"], name => Assert.NotNull(status[name]));
    });

    [Fact]
    public Task Imports_serve_blocking_queries_and_failover_under_ACLs() => RunAsync("west", async (cluster, server, stream) =>
    {
        const string Path = "/v1/health/service/far?peer=east";
        Task<AgentResponse> blocked = server.Api.Get($"{Path}&wait=5m&index={(await server.Api.Get(Path)).Index}");
        await cluster.SettleAsync();
        Assert.False(blocked.IsCompleted);
        stream.PushServices("far");
        await cluster.SettleAsync();
        Assert.True(blocked.IsCompleted);
        Assert.Equal(1, (await blocked).Json.GetArrayLength());

        object[] targets = [new { Peer = "none" }, new { Peer = "east" }];
        await server.WriteAsync(
            "POST", "/v1/query", new { Name = "q", Service = new { Service = "far", Failover = new { Targets = targets } } });
        JsonAssert.Includes(
            new { PeerName = "east", Datacenter = "", Failovers = 2, Nodes = new[] { new { Service = new { ID = "far-0" } } } },
            await server.ReadAsync("/v1/query/q/execute"));

        Assert.Equal(1, await CountVisibleAsync("""service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }"""));
        Assert.Equal(1, await CountVisibleAsync("""service "x" { policy = "write" }"""));
        Assert.Equal(0, await CountVisibleAsync("""service "far" { policy = "read" } node_prefix "" { policy = "read" }"""));

        async Task<int> CountVisibleAsync(string rules)
        {
            var policy = new { Name = $"p{Guid.NewGuid():N}" };
            await server.WriteAsync("PUT", "/v1/acl/policy", new { policy.Name, Rules = rules });
            AgentResponse token = await server.WriteAsync("PUT", "/v1/acl/token", new { Policies = new[] { policy } });
            return (await server.ReadAsync($"{Path}&token={token.Json.GetProperty("SecretID")}")).AsArray().Count;
        }
    });

    private static Task RunAsync(string side, Func<VirtualCluster, PeeredServer, ScriptedStream, Task> test) =>
        VirtualCluster.RunAsync(1, async cluster =>
        {
            PeeredServer server = await PeeredServer.StartAsync(cluster, side);
            using ScriptedDialer dialer = server.CreateDialer();
            await using var acceptor = new ScriptedAcceptor(cluster);
            ScriptedStream stream;
            if (side == "east")
            {
                ScriptedToken token = await server.GenerateTokenAsync();
                await cluster.SettleAsync();
                stream = await dialer.OpenAsync(token, await dialer.ExchangeAsync(token));
                stream.Subscribe(token.PeerID);
            }
            else
            {
                (await server.EstablishAsync(acceptor.CreateToken(await acceptor.AddServerAsync()))).Expect(200);
                stream = await acceptor.AcceptAsync();
                stream.Subscribe();
            }

            await cluster.SettleAsync();
            await test(cluster, server, stream);
        });
}
