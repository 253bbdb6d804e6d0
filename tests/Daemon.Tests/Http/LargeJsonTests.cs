using System.Net;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class LargeJsonTests
{
    private const int MiB = 1 << 20;

    /// <summary>About 4.8 MiB as JSON.</summary>
    private static readonly string[] s_rows = [.. Enumerable.Range(0, 5000).Select(static i => $"{i}".PadRight(1000, 'x'))];

    [Theory]
    [InlineData(ResultOrigin.Local, 1)]
    [InlineData(ResultOrigin.Local, 6)]
    [InlineData(ResultOrigin.Local, 64)]
    [InlineData(ResultOrigin.Remote, 1)]
    [InlineData(ResultOrigin.Remote, 64)]
    public async Task Body_is_the_same_with_any_budget(ResultOrigin origin, int budgetMiB)
    {
        RequestMemory memory = CreateMemory(budgetMiB);
        await using HttpTestServer server = await StartAsync(memory, origin);

        RawResponse response = await server.GetRawAsync("/v1/list");

        Assert.Equal(200, response.Status);
        Assert.True(response.Body == $"[\"{string.Join("\",\"", s_rows)}\"]");
        await Until.True(() => memory.Replies.Held == 0, "the budget is free");
    }

    [Theory]
    [InlineData(ResultOrigin.Local, HttpStatusCode.OK)]
    [InlineData(ResultOrigin.Remote, HttpStatusCode.TooManyRequests)]
    public async Task Only_relayed_results_are_rejected_beside_slow_readers(ResultOrigin origin, HttpStatusCode expected)
    {
        RequestMemory memory = CreateMemory(budgetMiB: 1);
        await using HttpTestServer server = await StartAsync(memory, origin);
        Assert.True(memory.Replies.TryRetainResult(2 * MiB));

        using HttpResponseMessage response = await server.Client.GetAsync(new Uri("/v1/list", UriKind.Relative));

        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("GET", 100_000, 200)]
    [InlineData("GET", 200_000, 429)]
    [InlineData("PUT", 200_000, 200)]
    public async Task Only_large_bodies_of_reads_are_rejected_beside_slow_readers(string method, int length, int expected)
    {
        RequestMemory memory = CreateMemory(budgetMiB: 1);
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            routes => routes.Add("/v1/text", "GET,PUT", exchange =>
            {
                exchange.Text(200, new string('x', length));
                return default;
            }),
            new HttpOptions { Memory = memory });
        for (int i = 0; i < 20; i++) Assert.Equal(200, (await server.SendRawAsync(method, "/v1/text")).Status);
        Assert.True(memory.Replies.TryRetainResult(2 * MiB));

        Assert.Equal(expected, (await server.SendRawAsync(method, "/v1/text")).Status);
    }

    [Fact]
    public async Task Watchers_of_one_large_body_count_it_once()
    {
        RequestMemory memory = CreateMemory(budgetMiB: 1);
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            static routes => routes.Add("/v1/text", "GET", static exchange =>
            {
                exchange.Text(200, exchange.Query.Get("index")!.PadRight(200_000, 'w'));
                return default;
            }),
            new HttpOptions { Memory = memory });
        string body = "1".PadRight(200_000, 'w');
        Assert.True(memory.Replies.TryRetainResult(2 * MiB));

        // The array is that of a first watcher. Parallel tests can displace it from the recent ones.
        await Until.True(async () =>
        {
            byte[] first = SharedBodies.Get(Encoding.ASCII.GetBytes(body));
            RawResponse response = await server.GetRawAsync("/v1/text?index=1");
            GC.KeepAlive(first);
            return response.Status == 200 && response.Body == body;
        });
        Assert.Equal(429, (await server.GetRawAsync("/v1/text?index=2")).Status);
    }

    private static RequestMemory CreateMemory(int budgetMiB) => new(new MemoryBudget(5L * budgetMiB * MiB));

    private static Task<HttpTestServer> StartAsync(RequestMemory memory, ResultOrigin origin)
    {
        var cache = new JsonListCache<string>(new ResponseCacheBudget(), Write, ReferenceEquals);
        var read = new BlockingRead<int, string[]>(
            _ => new(RpcResult<string[]>.Ok(s_rows, new QueryMeta { Origin = origin })),
            (response, _, rows) => cache.SendAsync(response, "list", rows));
        return HttpTestServer.StartAsync(
            routes => routes.Add("/v1/list", "GET", exchange => read.ServeAsync(exchange, 0, isBlocking: false)),
            new HttpOptions { Memory = memory });
    }

    private static void Write(Utf8JsonWriter writer, IReadOnlyList<string> rows)
    {
        writer.WriteStartArray();
        foreach (string row in rows) writer.WriteStringValue(row);
        writer.WriteEndArray();
    }
}
