using System.Runtime.CompilerServices;
using System.Text;
using Consul.Fast.Cluster.Tests.Peering;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Nothing that waits keeps a replaced state alive. Needs a release build, in which a dead local variable holds no object.</summary>
public sealed class ReplacedStateTests
{
    /// <summary>
    /// Every state has one key that no reader requests. The test starts all kinds of waits, and replaces the key without waking them.
    /// The old entry is then reachable only through an old state or its tables.
    /// </summary>
    [Fact]
    public Task Replaced_key_is_collected_while_queries_streams_proxies_and_peers_wait() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        string limits = "-hcl=limits { http_max_conns_per_client = 1000 }";
        PeeredServer west = await PeeredServer.StartAsync(cluster, "west", limits), east = await PeeredServer.StartAsync(cluster, "east");
        ClusterAgent replica = await cluster.StartClientAsync([west.Agent], [.. PeeredServer.CreateFlags("west"), limits, "-server", "-read-replica"]);
        ClusterAgent client = await cluster.StartClientAsync([west.Agent], [.. PeeredServer.CreateFlags("west"), limits]);
        ClusterAgent[] servers = [west.Agent, replica, east.Agent];
        await WriteAsync("marker", new byte[10_000]);
        // The leader routines start again, in a state that has the key.
        foreach (ClusterAgent server in servers) await server.StopAsync();
        foreach (ClusterAgent server in servers) await server.StartAsync();
        await cluster.PutAsync(client, "ready", "1");

        var writes = new RandomWrites(west.Api, new Random(1));
        await writes.PrepareAsync();
        (await east.EstablishAsync(await west.GenerateTokenAsync("east"))).Expect(200);
        await west.ExportAsync("*");
        await east.ExportAsync("*");
        await using var watchers = new Watchers(west, client);
        await watchers.StartAsync(static () => "tag");
        for (int i = 0; i < 40; i++) await writes.WriteAsync();
        for (int i = 0; i < 8; i++) await WriteAsync($"large/{i}", new byte[500_000]);
        await cluster.SettleAsync();

        List<Stream> connections = [];
        string[] slow = ["/v1/kv/large/?recurse", "/v1/stream/kv/large/?recurse", "/v1/snapshot"];
        string[] targets = [.. BlockingRoutes.ListTargets(writes.Values), "/v1/agent/connect/ca/leaf/web", "/v1/kv/a/?recurse&changes"];
        foreach (ClusterAgent agent in (ClusterAgent[])[west.Agent, replica, client])
        {
            foreach (string target in targets) connections.Add(await SendAsync(agent, await AddIndexAsync(agent, target)));
            foreach (string target in slow) connections.Add(await SendAsync(agent, target));
        }

        await cluster.SettleAsync();
        WeakReference[] entries = [.. servers.Select(FindMarker)];
        await WriteAsync("marker", [2]);
        // The change logs are bounded by size, and have the old entry until later writes displace it.
        for (byte i = 0; i < 20; i++) await WriteAsync("filler", [i, .. new byte[500_000]]);
        await cluster.SettleAsync();

        GC.Collect();
        Assert.Empty(servers.Where((_, i) => entries[i].IsAlive));
        Assert.All([west.Agent, replica], server => Assert.InRange(server.Server.Store.Watches.Sleeping, targets.Length / 4, int.MaxValue));
        Assert.Contains("ACTIVE", (await west.Api.Get("/v1/peering/east")).Text, StringComparison.Ordinal);
        await watchers.AssertOpenAsync();
        foreach (Stream connection in connections) await connection.DisposeAsync();

        async Task WriteAsync(string key, byte[] value)
        {
            foreach (PeeredServer each in (PeeredServer[])[west, east]) (await each.Api.Put($"/v1/kv/{key}", value)).Expect(200);
        }
    });

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference FindMarker(ClusterAgent server)
    {
        KvRow row = Assert.NotNull(server.Server.Store.Current.KvGet("marker"u8, watches: null));
        // The marker must be too large to be packed, so that the state references this object.
        Assert.Same(row.ToEntry(), row.ToEntry());
        return new WeakReference(row.ToEntry());
    }

    private static async Task<string> AddIndexAsync(ClusterAgent agent, string target)
    {
        using HttpResponseMessage response = await agent.Http.GetAsync(new Uri(target, UriKind.Relative));
        string index = response.Headers.TryGetValues("X-Consul-Index", out IEnumerable<string>? values) ? values.Single() : "1";
        return $"{target}{(target.Contains('?', StringComparison.Ordinal) ? '&' : '?')}index={index}";
    }

    /// <summary>Sends a request whose response is never read.</summary>
    private static async Task<Stream> SendAsync(ClusterAgent agent, string target)
    {
        Stream connection = await agent.ConnectAsync(AgentInstance.HttpPort, CancellationToken.None);
        await connection.WriteAsync(Encoding.ASCII.GetBytes($"GET {target} HTTP/1.1\r\nHost: agent\r\n\r\n"));
        return connection;
    }
}
