using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>
/// Checks the bytes that three servers and a client agent allocate per request, against <c>perf/baselines</c>. As after <c>init</c>, they
/// use TLS, ACLs and <c>stale_if_error</c>.
/// </summary>
public sealed class RequestAllocationTests(ITestOutputHelper output) : IDisposable
{
    private const string Root = "11111111-1111-4111-8111-111111111111";
    private const int Connections = 32, Watchers = 500, Requests = 8000, RunsMax = 5;

    private const string Rules = """
        key_prefix "" { policy = "write" } session_prefix "" { policy = "write" } node_prefix "" { policy = "read" }
        service_prefix "" { policy = "read" } service "vault" { policy = "deny" }
        """;

    private const string Settings = $$"""
        "acl":{"enabled":true,"default_policy":"deny",
          "tokens":{"master":"{{Root}}","agent":"{{Root}}","agent_master":"for-joining","default":"for-joining"} },
        "limits":{"http_max_conns_per_client":1000},"telemetry":{"prometheus_retention_time":"1h"},"dns_config":{"stale_if_error":"24h"},
        "verify_incoming_rpc":true,"verify_outgoing":true,"verify_server_hostname":true
        """;

    private readonly Cluster _cluster = new();
    private readonly Dictionary<string, long> _baselines = JsonSerializer.Deserialize<Dictionary<string, long>>(
        File.ReadAllText(Path.Combine(Checkout.Root(), "perf/baselines/request-bytes.json")))!;

    private Agent[] _agents = [];

    public void Dispose() => _cluster.Dispose();

    [NativeFact]
    [Trait("Suite", "Timed")]
    [Trait("LinuxOnly", "needs the fast path's socket threads")]
    public async Task Requests_stay_within_their_allocation_baselines()
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        using var files = TlsFiles.With(ca, certificate);
        string settings = $"""
            "ca_file":"{files.Path("ca.pem")}","cert_file":"{files.Path("cert.pem")}","key_file":"{files.Path("key.pem")}",{Settings}
            """;
        Agent[] servers = await _cluster.ServersAsync(3, settings);
        Agent client = await _cluster.ClientAsync("c1", settings, AgentOptions.RelaxedGossipFlag, $"-retry-join={servers[0].LanAddress}");
        _agents = [.. servers, client];
        Agent leader = (await Cluster.LeaderAsync(servers[0], servers))!;
        (string token, string session) = await FillAsync(client.Api);
        using HttpClient viaClient = Connect(client, token), viaLeader = Connect(leader, token);
        var api = new Api(viaClient);

        await CheckAsync("read a key", () => RepeatAsync(async _ => (await api.Get("/v1/kv/app/1/1")).Expect(200)));
        await CheckAsync("renew a session", () => RepeatAsync(async _ => (await api.Put($"/v1/session/renew/{session}")).Expect(200)));
        await CheckAsync("health of 15 instances", () => RepeatAsync(async _ => (await api.Get("/v1/health/service/web?passing")).Expect(200)));
        await CheckAsync("DNS, SRV of 15 instances", () => RepeatAsync(
            async _ => Assert.NotEmpty((await DnsClient.QueryAsync(client.DnsPort, "web.service.consul", "SRV")).Answers)));
        await CheckAsync("write a key", () => RepeatAsync(async i => (await api.Put($"/v1/kv/w/{i % 1000}", $"{Guid.NewGuid():N}"[..9])).Expect(200)));
        await CheckAsync("a woken watcher", () => WakeAsync(new Api(viaLeader)));
        Assert.Empty(_baselines);
    }

    private static HttpClient Connect(Agent agent, string token) => new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new Uri($"http://{agent.HttpAddress}"),
        DefaultRequestHeaders = { { "X-Consul-Token", token } },
    };

    private static async Task<(string Token, string Session)> FillAsync(Api client)
    {
        string policy = JsonSerializer.Serialize(new { Name = "app", Rules });
        await Until.True(async () => (await client.Put($"/v1/acl/policy?token={Root}", policy)).Status == 200, "ACLs");
        string token = $"{(await PutAsync("acl/token", """{"Policies":[{"Name":"app"}]}""")).Json.GetProperty("SecretID")}";
        await PutAsync("agent/token/default", $$"""{"Token":"{{token}}"}""");
        await PutAsync("kv/app/1/1", new string('x', 200));
        for (int i = 0; i < 15; i++)
            await PutAsync("catalog/register", $$"""{"Node":"n{{i}}","Address":"192.0.2.{{i}}","Service":{"Service":"web","Port":80} }""");
        return (token, $"{(await PutAsync("session/create", """{"TTL":"3600s","Node":"n1","Checks":[]}""")).Json.GetProperty("ID")}");

        async Task<AgentResponse> PutAsync(string path, string body) => (await client.Put($"/v1/{path}?token={Root}", body)).Expect(200);
    }

    private static Task RepeatAsync(Func<int, Task> request) =>
        Parallel.ForAsync(0, Requests, new ParallelOptions { MaxDegreeOfParallelism = Connections }, async (i, _) => await request(i));

    private static async Task WakeAsync(Api server)
    {
        for (int round = 0; round < Requests / Watchers; round++)
        {
            string index = (await server.Get("/v1/kv/app/1/1")).Headers["X-Consul-Index"];
            Task<AgentResponse>[] watchers = [.. Enumerable.Range(0, Watchers).Select(_ => server.Get($"/v1/kv/app/1/1?index={index}&wait=5m"))];
            // A watcher that has not arrived by then returns without waiting, which only lowers the result.
            await ((Task)Task.WhenAll(watchers)).WaitAsync(TimeSpan.FromMilliseconds(80)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            (await server.Put("/v1/kv/app/1/1", index)).Expect(200);
            Assert.All(await Task.WhenAll(watchers), static watcher => watcher.Expect(200));
        }
    }

    /// <summary>Repeats a run that exceeds the baseline, because pools grow during the first, and background work adds to any.</summary>
    private async Task CheckAsync(string name, Func<Task> run)
    {
        Assert.True(_baselines.Remove(name, out long allowed), $"perf/baselines has no entry \"{name}\"");
        long bytes = long.MaxValue;
        for (int i = 0; i < RunsMax && bytes > allowed; i++)
        {
            long first = await ReadAllocatedAsync(), before = await ReadAllocatedAsync();
            await run();
            // Reading the metrics allocates too.
            bytes = (await ReadAllocatedAsync() - before - (before - first)) / Requests;
            output.WriteLine($"{name}: {bytes} bytes");
        }

        Assert.True(bytes <= allowed, $"{name} allocates {bytes} bytes, allowed are {allowed}");
    }

    private async Task<long> ReadAllocatedAsync()
    {
        long sum = 0;
        foreach (Agent agent in _agents)
        {
            string[] lines = (await agent.Api.Get($"/v1/agent/metrics?format=prometheus&token={Root}")).Expect(200).Text.Split('\n');
            string line = lines.Single(static line => line.StartsWith("go_memstats_alloc_bytes_total ", StringComparison.Ordinal));
            sum += (long)double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
        }

        return sum;
    }
}
