using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>The checks connect to real sockets on loopback. Their interval is so long that only the first runs of each process happen.</summary>
public sealed class RollingRestartTests
{
    private const int ServicesPerClient = 20, DeadPerClient = 2;

    [Fact]
    public Task Rolling_restart_changes_no_passing_set_and_ends_no_session() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        using var healthy = new TcpListener(IPAddress.Loopback, 0);
        healthy.Start(backlog: 1000);
        using var dead = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        dead.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        List<ClusterAgent> clients = [];
        for (int i = 0; i < 5; i++) clients.Add(await cluster.StartClientAsync(servers));
        foreach (ClusterAgent client in clients) await RegisterAsync(client, healthy.LocalEndpoint, dead.LocalEndPoint!);
        const int Passing = 5 * (ServicesPerClient - DeadPerClient);
        await cluster.UntilAsync(async () => (await ReadPassingAsync(servers[0])).Length == Passing, "the first runs");
        await cluster.Delay(TimeSpan.FromSeconds(5));
        foreach (ClusterAgent client in clients) await LockAsync(client);
        string[] before = await ReadPassingAsync(servers[0]);
        ulong index = (await servers[0].Api.Get("/v1/health/service/web")).Index;

        foreach (ClusterAgent agent in servers.Concat(clients))
        {
            await agent.KillAsync();
            await cluster.Delay(TimeSpan.FromMilliseconds(500));
            await agent.StartAsync();
            await cluster.AgreeOnLeaderAsync(peers: 3);
            await cluster.Delay(TimeSpan.FromSeconds(5));
        }

        Assert.Equal(before, await ReadPassingAsync(servers[0]));
        // Any change of a check in between would have raised the service's index.
        Assert.Equal(index, (await servers[0].Api.Get("/v1/health/service/web")).Index);
        JsonElement locks = (await servers[0].Api.Get("/v1/kv/locks/?recurse")).Expect(200).Json;
        Assert.Equal(clients.Count, locks.EnumerateArray().Count(static entry => entry.TryGetProperty("Session", out _)));
    });

    /// <summary>The dead instances start as passing, which a restart must not repeat.</summary>
    private static async Task RegisterAsync(ClusterAgent client, EndPoint healthy, EndPoint dead)
    {
        for (int i = 0; i < ServicesPerClient; i++)
        {
            string check = i < DeadPerClient ? $"\"TCP\":\"{dead}\",\"Status\":\"passing\""
                : i % 2 == 0 ? $"\"TCP\":\"{healthy}\"" : "\"TTL\":\"1h\",\"Status\":\"passing\"";
            if (check.Contains("TCP", StringComparison.Ordinal)) check += ",\"Interval\":\"1000h\",\"Timeout\":\"1h\"";
            (await client.Api.Put("/v1/agent/service/register", $$"""{"Name":"web","ID":"web-{{i}}","Check":{ {{check}} } }""")).Expect(200);
        }
    }

    private static async Task LockAsync(ClusterAgent client)
    {
        const string Session = """{"Checks":["serfHealth","service:web-2","service:web-3"]}""";
        string id = (await client.Api.Put("/v1/session/create", Session)).Expect(200).Json.GetProperty("ID").GetString()!;
        Assert.Equal("true", (await client.Api.Put($"/v1/kv/locks/{client.Name}?acquire={id}")).Text.Trim());
    }

    private static async Task<string[]> ReadPassingAsync(ClusterAgent server) =>
    [
        .. (await server.Api.Get("/v1/health/service/web?passing")).Expect(200).Json.EnumerateArray().Select(
            static row => $"{row.GetProperty("Node").GetProperty("Node")} {row.GetProperty("Service").GetProperty("ID")}"),
    ];
}
