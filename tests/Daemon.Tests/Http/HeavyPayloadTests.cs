using System.IO.Compression;
using System.Text.Json;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Tests which thread decodes, encodes and compresses a payload.</summary>
public sealed class HeavyPayloadTests
{
    [Theory]
    [InlineData(10, "", false)]
    [InlineData(400_000, "", false)]
    [InlineData(400_000, "?pretty", false)]
    [InlineData(400_000, "", true)]
    [InlineData(50_000, "?index=1", false)]
    public async Task Few_large_rows_are_encoded_on_the_payload_queue(int length, string query, bool isCached)
    {
        string[] rows = [.. Enumerable.Range(0, 10).Select(i => new string((char)('a' + i), length))];
        bool? wasQueued = null;
        var cache = new JsonListCache<string>(new ResponseCacheBudget(), Write, ReferenceEquals);
        var meta = new QueryMeta { Origin = isCached ? ResultOrigin.Local : ResultOrigin.Remote };
        await using HttpTestServer server = await HttpTestServer.StartAsync(routes => routes.Add(
            "/v1/list", "GET", exchange => cache.SendAsync(new ReadResponse(exchange, meta), "key", rows)));
        server.Client.DefaultRequestHeaders.Add("Accept-Encoding", "gzip");

        Stream body = await server.Client.GetStreamAsync("/v1/list" + query);

        using JsonDocument json = await JsonDocument.ParseAsync(length > 1000 ? new GZipStream(body, CompressionMode.Decompress) : body);
        Assert.Equal(rows, json.RootElement.EnumerateArray().Select(static row => row.GetString()));
        Assert.Equal(length > 100_000, wasQueued);

        void Write(Utf8JsonWriter writer, IReadOnlyList<string> list)
        {
            JsonLists.Writer<string>(static (output, row) => output.WriteStringValue(row))(writer, list);
            wasQueued = HeavyWorkQueue.Payloads.IsCurrent;
        }
    }

    [Theory]
    [InlineData(0, 10, 0, false)]
    [InlineData(0, 3000, 0, true)]
    [InlineData(200_000, 1, 0, true)]
    [InlineData(0, 1, 20_000, true)]
    public async Task Long_or_dense_requests_are_decoded_on_the_payload_queue(int padding, int objects, int target, bool expected)
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static routes => routes.Add("/v1/body", "PUT", static async exchange =>
        {
            await exchange.ReadBodyAsync();
            exchange.JsonBool(HeavyWorkQueue.Payloads.IsCurrent);
        }));
        string body = $"[{new string(' ', padding)}{string.Join(',', Enumerable.Repeat("{}", objects))}]";
        string path = "/v1/body?" + new string('x', target);

        // A request without a body never waits for one, so it stays on the thread selected by the length of its target.
        RawResponse response = await server.SendRawAsync("PUT", path, target > 0 ? "" : body, target > 0 ? ["Content-Length: 0"] : []);

        Assert.Equal(expected ? "true" : "false", response.Body);
    }

    [Fact]
    public async Task Large_body_is_not_compressed_on_the_calling_thread()
    {
        byte[] body = new byte[4_000_000];
        new Random(1).NextBytes(body);
        var output = new PooledBuffer();
        long before = GC.GetAllocatedBytesForCurrentThread();

        ValueTask compressing = GzipBody.CompressAsync(body, output);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        await compressing;
        Assert.True(GzipBody.Unpack(output.WrittenMemory).Span.SequenceEqual(body));
    }

    [Fact]
    public async Task Queue_runs_all_work_on_a_bounded_number_of_its_own_threads()
    {
        var queue = new HeavyWorkQueue("test", maxThreads: 2);

        Thread[] threads = await Task.WhenAll(Enumerable.Range(0, 1000).Select(async _ =>
        {
            await queue.EnterAsync();
            await queue.YieldAsync();
            return Thread.CurrentThread;
        }));

        Assert.InRange(threads.Distinct().Count(), 1, 2);
        Assert.DoesNotContain(threads, static thread => thread.Name != "test");
    }
}
