using System.Globalization;
using System.Text.Json;
using Consul.Fast.Cluster.Tests.Peering;

namespace Consul.Fast.Cluster.Tests;

/// <summary>
/// A read that its token does not permit costs a few RPCs, and none once it has ended. A loop that never waits also fails these tests,
/// because it stops the virtual clock.
/// </summary>
public sealed class DeniedReadTests
{
    private const string ReadAll = """
        acl = "read" operator = "read" mesh = "read" peering = "read"
        key_prefix "" { policy = "read" } node_prefix "" { policy = "read" } session_prefix "" { policy = "read" }
        query_prefix "" { policy = "read" } event_prefix "" { policy = "read" } service_prefix "" { policy = "write" }
        """;

    /// <summary>The most RPCs for one request, on average. A request waits for 4 s.</summary>
    private const int RpcsPerRequestMax = 4;

    /// <summary>Allows for periodic RPCs, such as anti-entropy, and is less than what one loop sends at its highest rate.</summary>
    private const int IdleRpcsMax = 15;

    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(4), s_idleTime = TimeSpan.FromSeconds(20);

    private static readonly string[] s_flags =
        ["""-hcl=limits { http_max_conns_per_client = 0 } acl { token_ttl = "1s" policy_ttl = "1s" } telemetry { prometheus_retention_time = "1h" }"""];

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    [InlineData("client without streaming")]
    public Task Agent_is_idle_after_denied_reads(string role) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent server = (await PeeredServer.StartAsync(cluster, "west", s_flags)).Agent;
        ClusterAgent agent = role == "server" ? server : await cluster.StartClientAsync(
            [server], [.. PeeredServer.CreateFlags("west"), .. s_flags, $"-hcl=use_streaming_backend = {(role == "client" ? "true" : "false")}"]);
        var writes = new RandomWrites(server.Api, new Random(1));
        await writes.PrepareAsync();
        string[] targets = [.. ListTargets(writes.Values)];
        (string Accessor, string Secret) narrowed = await AclCluster.CreateTokenAsync(server, ReadAll), deleted = await AclCluster.CreateTokenAsync(server, ReadAll);

        // Both tokens lose their permissions while their requests wait, and again have none when the requests are repeated.
        await ReadAsync("a narrowed token", narrowed.Secret, () => server.Api.Put($"/v1/acl/token/{narrowed.Accessor}", "{}"));
        await ReadAsync("a deleted token", deleted.Secret, () => server.Api.Delete($"/v1/acl/token/{deleted.Accessor}"));
        await ReadAsync("a narrowed token", narrowed.Secret);
        await ReadAsync("a deleted token", deleted.Secret);
        (await agent.Api.Put("/v1/agent/token/default", """{"Token":""}""")).Expect(200);
        await ReadAsync("no token", secret: "");

        async Task ReadAsync(string what, string secret, Func<Task<AgentResponse>>? revoke = null)
        {
            double start = await CountRpcsAsync(agent);
            using var leaving = new CancellationTokenSource(2 * s_wait, cluster.Time);
            Task<bool>[] requests = [.. targets.Select(target => GetAsync(agent, target, secret, leaving.Token))];
            if (revoke is not null)
            {
                await cluster.Delay(s_wait / 4);
                (await revoke()).Expect(200);
                for (int i = 0; i < 10; i++) await writes.WriteAsync();
                (await server.Api.Put("/v1/catalog/register", JsonSerializer.Serialize(new
                {
                    Node = "n1",
                    Address = "10.9.0.1",
                    Service = new { ID = what, Service = "db", Port = 1, Connect = new { Native = true } },
                }))).Expect(200);
            }

            bool[] hasEnded = await Task.WhenAll(requests);
            Assert.DoesNotContain(targets.Where((_, i) => !hasEnded[i]), static target => !target.StartsWith("/v1/stream/", StringComparison.Ordinal));
            await cluster.Delay(s_wait);
            double ended = await CountRpcsAsync(agent);
            Assert.True(ended - start <= RpcsPerRequestMax * targets.Length, $"{targets.Length} requests with {what} cost {ended - start} RPCs");
            await cluster.Delay(s_idleTime);
            double idle = await CountRpcsAsync(agent) - ended;
            Assert.True(idle <= IdleRpcsMax, $"{idle} RPCs followed the requests with {what}");
        }
    });

    [Fact]
    public Task Restore_completes_while_views_are_denied() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent server = (await AclCluster.StartAsync(cluster, 1))[0];
        (string accessor, string secret) = await AclCluster.CreateTokenAsync(server, ReadAll);
        for (int i = 0; i < 8; i++) Assert.True(await GetAsync(server, $"/v1/health/connect/db{i}?index=1&wait=50ms", secret, default));
        (await server.Api.Put($"/v1/acl/token/{accessor}", "{}")).Expect(200);
        byte[] snapshot = await server.Http.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        (await server.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        (await server.Api.Put("/v1/kv/a", "1")).Expect(200);
    });

    [Fact]
    public Task Denied_watcher_gets_the_instances_once_it_is_permitted() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent server = (await AclCluster.StartAsync(cluster, 1))[0];
        (await server.Api.Put(
            "/v1/catalog/register", """{"Node":"n","Address":"192.0.2.1","Service":{"Service":"db","Port":80,"Connect":{"Native":true}}}""")).Expect(200);
        (await server.Api.Put("/v1/acl/policy", JsonSerializer.Serialize(new { Name = "all", Rules = ReadAll }))).Expect(200);
        (string accessor, string secret) = await AclCluster.CreateTokenAsync(server, "");
        Task<AgentResponse>[] watchers =
        [
            server.Api.Get($"/v1/health/connect/db?index=1&token={secret}"), server.Api.Get($"/v1/catalog/connect/db?cached&index=1&token={secret}"),
        ];
        await cluster.Delay(s_idleTime);
        Assert.DoesNotContain(watchers, static watcher => watcher.IsCompleted);

        TimeSpan granted = cluster.Elapsed;
        (await server.Api.Put($"/v1/acl/token/{accessor}", """{"Policies":[{"Name":"all"}]}""")).Expect(200);
        Assert.All(await Task.WhenAll(watchers), static response => Assert.Equal(1, response.Expect(200).Json.GetArrayLength()));
        Assert.InRange(cluster.Elapsed - granted, TimeSpan.Zero, TimeSpan.FromSeconds(2));
    });

    /// <summary>Returns a request for every blocking route: with the lowest index and a future one, and each also through the cache.</summary>
    private static IEnumerable<string> ListTargets(Dictionary<string, string[]> values) =>
        from target in BlockingRoutes.ListTargets(values.ToDictionary(static pair => pair.Key, static pair => pair.Value[^1..])).Concat(BlockingRoutes.Unwatched)
        from options in (string[])["index=1", "index=1000000", "cached", "cached&index=1"]
        select $"{target}{(target.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{options}&wait={s_wait.Seconds}s";

    /// <returns>False if the caller left before the response had ended.</returns>
    private static async Task<bool> GetAsync(ClusterAgent agent, string target, string secret, CancellationToken leaving)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, target);
        if (secret.Length > 0) request.Headers.Add("X-Consul-Token", secret);
        try
        {
            using HttpResponseMessage response = await agent.Http.SendAsync(request, leaving);
            Assert.NotEqual(429, (int)response.StatusCode);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>Counts the RPCs and subscriptions that the agent has started, including a server's calls to itself.</summary>
    private static async Task<double> CountRpcsAsync(ClusterAgent agent) =>
        (await agent.Api.Get($"/v1/agent/metrics?format=prometheus&token={PeeredServer.ManagementToken}")).Expect(200).Text.Split('\n')
        .Select(static line => line.Split(' ')).Where(static words => words[0] is "consul_client_rpc" or "consul_grpc_client_request_count")
        .Select(static words => double.Parse(words[1], CultureInfo.InvariantCulture)).DefaultIfEmpty(double.NaN).Sum();
}
