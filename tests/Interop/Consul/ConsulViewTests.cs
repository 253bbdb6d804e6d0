using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Tests our client agent's health views, streamed from a real Consul server.</summary>
public sealed class ConsulViewTests
{
    private const string Config = """
        {"gossip_lan":{"gossip_interval":"20ms","probe_interval":"200ms","probe_timeout":"100ms","suspicion_mult":2}}
        """;

    [PeerFact(ConsulAgent.Name)]
    public async Task Our_client_streams_health_from_their_server()
    {
        using ConsulAgent server = await ConsulAgent.StartAsync("theirs", "-server", "-bootstrap");
        await Until.True(server.Api.HasLeader, "their server leads");
        string data = Path.Combine(Leftovers.NewFolder("ours"), "data");
        using Agent client = Agent.Launch(new AgentOptions
        {
            NodeName = "ours",
            Server = false,
            DataDir = data,
            Config = Config,
            Flags = ["-node=ours", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", $"-retry-join={server.LanAddress}"],
        });
        await Until.True(async () => client.Output.Contains("Consul agent running!") && await client.Api.HasLeader(), "our client has a server");
        using var follower = new HealthFollower(client.Api, "web");
        await RegisterAsync("""{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"web","Port":1}}""");
        await follower.SeesAsync("n1:1:passing");

        AgentResponse cached = (await client.Api.Get("/v1/health/service/web?cached")).Expect(200);
        Assert.Equal(("HIT", "0", "streaming"), (cached.Headers["X-Cache"], cached.Headers["Age"], cached.Headers["X-Consul-Query-Backend"]));
        Assert.Equal((await server.Api.Get("/v1/health/service/web?cached")).Expect(200).Text, cached.Text);
        // Consul servers do not compute the service and node summaries for the web UI.
        Assert.Contains(
            (await client.Api.Get("/v1/internal/ui/nodes?summary")).Expect(200).Json.EnumerateArray(),
            static node => node.GetProperty("Node").GetString() == "n1" && node.GetProperty("ServiceCount").GetInt32() == 1);
        Assert.Equal(
            (await server.Api.Get("/v1/internal/ui/services")).Expect(200).Json.EnumerateArray().Select(static one => one.GetProperty("Name").GetString()),
            (await client.Api.Get("/v1/internal/ui/services")).Expect(200).Json.EnumerateArray().Select(static one => one.GetProperty("Name").GetString()));
        byte[] snapshot = (await server.Api.Get("/v1/snapshot")).Expect(200).Body;

        await RegisterAsync("""{"Node":"n1","Address":"10.0.0.1","Check":{"Name":"alive","Status":"critical"}}""");
        await follower.SeesAsync("n1:1:failing");
        await RegisterAsync("""{"Node":"n2","Address":"10.0.0.2","Service":{"Service":"web","Port":2}}""");
        await follower.SeesAsync("n1:1:failing", "n2:2:passing");
        (await server.Api.Put("/v1/catalog/deregister", """{"Node":"n1"}""")).Expect(200);
        await follower.SeesAsync("n2:2:passing");

        (await server.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        await follower.SeesAsync("n1:1:passing");
        server.Kill();
        cached = (await client.Api.Get("/v1/health/service/web?cached")).Expect(200);
        Assert.Equal("HIT", cached.Headers["X-Cache"]);
        server.Start();
        await Until.True(server.Api.HasLeader, "their server leads again");
        await RegisterAsync("""{"Node":"n3","Address":"10.0.0.3","Service":{"Service":"web","Port":3}}""");
        await follower.SeesAsync("n1:1:passing", "n3:3:passing");

        async Task RegisterAsync(string body) => (await server.Api.Put("/v1/catalog/register", body)).Expect(200);
    }
}
