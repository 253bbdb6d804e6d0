using System.Text.Json;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class JsonListCacheTests
{
    private const int Readers = 8;

    /// <summary>About two megabytes as JSON.</summary>
    private static readonly string[] s_rows = [.. Enumerable.Range(0, 20_000).Select(static i => new string((char)('a' + (i % 26)), 100))];

    private readonly TaskCompletionSource _allRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _requestCount;
    private int _written;

    [Theory]
    [InlineData("")]
    [InlineData("gzip")]
    public async Task Large_response_is_encoded_once_for_concurrent_readers(string encoding)
    {
        await using HttpTestServer server = await StartAsync(ResultOrigin.Local, new ResponseCacheBudget());
        await ReadAllAsync(server, encoding);
        Assert.Equal(1, _written);
        await ReadAllAsync(server, encoding);
        Assert.Equal(1, _written);
    }

    [Fact]
    public async Task Rows_from_another_server_are_not_cached()
    {
        await using HttpTestServer server = await StartAsync(ResultOrigin.Remote, new ResponseCacheBudget());
        await ReadAllAsync(server, "");
        Assert.Equal(Readers, _written);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Response_above_the_budget_is_sent_but_not_cached(bool isHeld)
    {
        ResultOrigin origin = isHeld ? ResultOrigin.Held : ResultOrigin.Local;
        var memory = new ResponseCacheBudget(limit: 1_000_000) { SingleResponseMax = 1_000_000 };
        await using HttpTestServer server = await StartAsync(origin, memory);
        await ReadAllAsync(server, "");
        int before = _written;
        await ReadAllAsync(server, "");
        Assert.True(_written > before);
    }

    private async Task<HttpTestServer> StartAsync(ResultOrigin origin, ResponseCacheBudget memory)
    {
        var cache = new JsonListCache<string>(memory, Write, ReferenceEquals);
        return await HttpTestServer.StartAsync(routes => routes.Add("/v1/list", "GET", async exchange =>
        {
            if (Interlocked.Increment(ref _requestCount) == Readers) _allRequested.SetResult();
            await _allRequested.Task;
            var meta = new QueryMeta { Origin = origin };
            await cache.SendAsync(new ReadResponse(exchange, meta), "key", origin == ResultOrigin.Held ? s_rows : [.. s_rows]);
        }));
    }

    private static async Task ReadAllAsync(HttpTestServer server, string encoding)
    {
        using var client = new HttpClient(new SocketsHttpHandler { AutomaticDecompression = System.Net.DecompressionMethods.GZip });
        client.BaseAddress = server.Client.BaseAddress;
        HttpClient reader = encoding.Length == 0 ? server.Client : client;
        string[] responses = await Task.WhenAll(Enumerable.Range(0, Readers).Select(_ => reader.GetStringAsync(new Uri("/v1/list", UriKind.Relative))));
        string expected = $"[\"{string.Join("\",\"", s_rows)}\"]";
        Assert.All(responses, response => Assert.Equal(expected, response));
    }

    private void Write(Utf8JsonWriter writer, IReadOnlyList<string> rows)
    {
        Interlocked.Increment(ref _written);
        writer.WriteStartArray();
        foreach (string row in rows) writer.WriteStringValue(row);
        writer.WriteEndArray();
    }
}
