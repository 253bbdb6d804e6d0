using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Cache;

/// <summary>
/// Replays a sequence of requests recorded from a real Consul client agent and expects the same status and headers. Long lists are omitted
/// from the recording.
/// </summary>
public sealed partial class RecordedCacheTests : IAsyncLifetime, IDisposable
{
    private const string LeftOut = "...";

    /// <summary>The time that elapsed before a request, by request number.</summary>
    private static readonly Dictionary<int, TimeSpan> s_pauses = new()
    {
        [4] = TimeSpan.FromSeconds(2),
        [46] = TimeSpan.FromSeconds(1.5),
    };

    private readonly FakeTimeProvider _time = new();
    private readonly Servers _servers = new();
    private readonly AgentCache _cache;
    private readonly ServiceViews _views;
    private HttpTestServer _agent = null!;

    public RecordedCacheTests()
    {
        _cache = Caches.Create(_servers.Services, _time);
        _views = new ServiceViews(new QueryFeed(_servers.Services, _time), DeliveryAuthorizer.Open, Caches.Contacts(), "dc1", _time, NullLogger.Instance);
    }

    public async ValueTask InitializeAsync() => _agent = await HttpTestServer.StartAsync(
        routes =>
        {
            var memory = new ResponseCacheBudget();
            new CatalogEndpoint(_servers.Services, _cache, memory).Map(routes);
            new HealthEndpoint(_servers.Services, _cache, _views, memory).Map(routes);
        },
        new HttpOptions { Acl = new() { Enabled = true, DefaultPolicy = "deny" }, Node = new() { Name = "agent" } });

    public async ValueTask DisposeAsync()
    {
        await _agent.DisposeAsync();
        Dispose();
    }

    public void Dispose()
    {
        _views.Dispose();
        _cache.Dispose();
    }

    [Fact]
    public async Task Responses_match_the_recording()
    {
        Recorded[] all = [.. Recorded.Read("Vectors/http/agent-cache.txt")];
        Assert.Equal(40, all.Length);
        foreach (Recorded recorded in all)
        {
            if (s_pauses.TryGetValue(recorded.Number, out TimeSpan pause)) _time.Advance(pause);
            if (recorded.Headers.TryGetValue("X-Consul-Index", out string? index)) _servers.Index = ulong.Parse(index);
            Task<RawResponse> pending = _agent.GetRawAsync(recorded.Target, recorded.Sent);
            if (recorded.Target.Contains("wait=", StringComparison.Ordinal))
                await _time.AdvanceUntil(TimeSpan.FromMilliseconds(100), () => pending.IsCompleted);

            // Here one view serves all filters, whereas Consul creates a separate view.
            if (recorded.Number == 8) (recorded.Headers["X-Cache"], recorded.Headers["Age"]) = ("HIT", "0");
            // Consul 1.10 never reports a known leader for a view; later versions do.
            if (recorded.Headers.GetValueOrDefault("X-Consul-Query-Backend") == "streaming") recorded.Headers["X-Consul-Knownleader"] = "true";
            RawResponse response = await pending;
            Assert.Equal($"{recorded.Number}: {recorded.Status}", $"{recorded.Number}: {response.Status}");
            if (recorded.Body != LeftOut) Assert.Equal($"{recorded.Number}: {recorded.Body}", $"{recorded.Number}: {response.Body}");
            foreach (string name in recorded.Headers.Keys.Union(["X-Cache", "Age", "X-Consul-Query-Backend"]))
            {
                string expected = recorded.Headers.GetValueOrDefault(name, "");
                Assert.Equal($"{recorded.Number} {name}: {expected}", $"{recorded.Number} {name}: {response.Header(name) ?? ""}");
            }
        }
    }

    [GeneratedRegex(@"^== (\d+)")]
    private static partial Regex Title { get; }

    /// <param name="Sent">The request headers.</param>
    private sealed record Recorded(int Number, string Target, string[] Sent, int Status, Dictionary<string, string> Headers, string Body)
    {
        public static IEnumerable<Recorded> Read(string path)
        {
            foreach (string block in File.ReadAllText(path).Split("\n\n", StringSplitOptions.RemoveEmptyEntries))
            {
                string[] lines = block.TrimEnd().Split('\n');
                string[] sent = [.. lines.Where(static line => line.StartsWith("> ", StringComparison.Ordinal)).Select(static line => line[2..])];
                string[] got = [.. lines.Where(static line => line.StartsWith('<')).Select(static line => line.Length > 2 ? line[2..] : "")];
                int end = Array.IndexOf(got, "");
                yield return new Recorded(
                    int.Parse(Title.Match(lines[0]).Groups[1].Value),
                    sent[0]["GET ".Length..],
                    sent[1..],
                    int.Parse(got[0]),
                    got[1..end].Select(static header => header.Split(": ", 2)).ToDictionary(static pair => pair[0], static pair => pair[1]),
                    string.Join('\n', got[(end + 1)..]));
            }
        }
    }

    /// <summary>Fake servers with the data that is visible in the recording. The data never changes.</summary>
    private sealed class Servers
    {
        private const string Known = "11111111-1111-1111-1111-111111111111";
        private static readonly NodeService s_web = new() { Id = "web", Service = "web" };
        private static readonly Node s_node = new() { Name = "n1" };

        public Servers() => Services = new MethodTable()
            .Serve(CatalogMethods.ListDatacenters, request => RespondAsync<IReadOnlyList<string>>(request, ["dc1", "dc2"]))
            .Serve(CatalogMethods.ListNodes, request => RespondAsync<IReadOnlyList<Node>>(request, [s_node]))
            .Serve(CatalogMethods.ListServices, request => RespondAsync<IReadOnlyList<ServiceTags>>(request, [new ServiceTags("web", [])]))
            .Serve(CatalogMethods.ServiceNodes, request => RespondAsync<IReadOnlyList<ServiceInstance>>(request, [new(s_node, s_web)]))
            .Serve(HealthMethods.NodeChecks, request => RespondAsync<IReadOnlyList<HealthCheck>>(request, [new HealthCheck()]))
            .Serve(HealthMethods.ServiceNodes, InstancesAsync)
            .AsServices();

        public RpcServices Services { get; }

        public ulong Index { get; set; }

        private ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> InstancesAsync(ServiceSpecificRequest request)
        {
            bool isSeen = request.Token == Known && request.ServiceName == "web";
            return RespondAsync<IReadOnlyList<CheckServiceNode>>(request, isSeen ? [new(s_node, s_web, [])] : []);
        }

        private async ValueTask<RpcResult<T>> RespondAsync<T>(QueryRequest request, T value)
        {
            if (request.Token is not ("" or Known)) return RpcResult<T>.Fail("rpc error: code = Unknown desc = ACL not found");
            if (request.MinQueryIndex > 0)
                await Task.Delay(Timeout.Infinite, request.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return RpcResult<T>.Ok(value, new QueryMeta(Index, TimeSpan.Zero, knownLeader: true));
        }
    }
}
