using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Checks that a single-key read allocates nothing between the parsed request and the filled response buffer.</summary>
[Collection(nameof(Allocations))]
public sealed class KvReadAllocationTests
{
    private const int Requests = 10_000;

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<KvRow>> s_writeOrdinary = JsonLists.Writer<KvRow>(RecordJson.Write);

    [Theory]
    [InlineData("/v1/kv/service/leader", 512)]
    [InlineData("/v1/kv/service/leader", 0)]
    [InlineData("/v1/kv/service/leader", 20_000)]
    [InlineData("/v1/kv/service/leader?raw", 512)]
    [InlineData("/v1/kv/service/leader?stale", 512)]
    public void Plain_read_allocates_nothing(string target, int valueLength)
    {
        var value = new byte[valueLength];
        new Random(17).NextBytes(value);
        var entry = new DirEntry
        {
            Key = Encoding.UTF8.GetBytes("service/leader"),
            Value = value,
            Flags = 42,
            LockIndex = 3,
            Session = "adf4238a-882b-9ddc-4a9d-5b6758e4159e",
            CreateIndex = 100,
            ModifyIndex = 123_456,
        };
        var routes = new RouteTable();
        new KvEndpoint(new MethodTable().Serve(KvsMethods.Get, request => Find(entry, request)).AsServices()).Map(routes);
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host");
        foreach (Route route in routes.Routes) route.Timings = new RouteTimings(metrics, route, "n1");
        var application = new HttpApplication(routes, new HttpOptions(), NullLogger.Instance);
        var features = new InMemoryFeatures { Target = target };

        Run(application, features, 100);
        Allocations.AssertNone(() => Run(application, features, Requests));

        Assert.Equal(200, features.StatusCode);
        Assert.Equal("123456", features.ResponseHeaders["X-Consul-Index"]);
        Assert.Equal(features.ResponseHeaders.ContentLength, features.ResponseLength);
    }

    [Fact]
    public void Entry_written_directly_equals_the_ordinary_form()
    {
        var random = new Random(4);
        List<KvRow> entries = [];
        for (int length = 0; length < 70; length++)
        {
            var value = new byte[length];
            random.NextBytes(value);
            var entry = new DirEntry
            {
                Key = Encoding.ASCII.GetBytes(new string('k', length)),
                Value = value,
                Flags = (ulong)random.NextInt64(),
                LockIndex = (ulong)random.Next(12),
                Session = length % 2 == 0 ? "" : "adf4238a-882b-9ddc-4a9d-5b6758e4159e",
                CreateIndex = (ulong)random.Next(),
                ModifyIndex = ulong.MaxValue >> length,
            };
            var exact = new byte[KvEntryJson.Length(entry)];
            KvEntryJson.Write(entry, exact);
            Assert.Equal(Encode([entry], s_writeOrdinary), Encoding.UTF8.GetString(exact));

            entries.Add(entry);
            Assert.True(KvEntryJson.TryMeasure(entries, out int listLength));
            var list = new byte[listLength];
            KvEntryJson.Write(entries, list);
            Assert.Equal(Encode(entries, s_writeOrdinary), Encoding.UTF8.GetString(list));
        }

        entries.Insert(10, new DirEntry { Key = "needs <escaping>"u8.ToArray() });
        for (int length = 1400; length < 1600; length++) entries.Add(new DirEntry { Key = "long"u8.ToArray(), Value = new byte[length] });
        Assert.Equal(Encode(entries, s_writeOrdinary), Encode(entries, KvEntryJson.WriteList));
    }

    [Theory]
    [InlineData("a\"b")]
    [InlineData("a<b")]
    [InlineData("é")]
    [InlineData("a\tb")]
    public void Key_that_needs_escaping_is_not_written_directly(string key) =>
        Assert.False(KvEntryJson.IsDirect(new DirEntry { Key = Encoding.UTF8.GetBytes(key) }));

    private static string Encode(IReadOnlyList<KvRow> entries, Action<Utf8JsonWriter, IReadOnlyList<KvRow>> write)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, JsonLayout.Compact)) write(writer, entries);
        return Encoding.UTF8.GetString(stream.ToArray());
    }

    private static void Run(HttpApplication application, InMemoryFeatures features, int count)
    {
        for (int i = 0; i < count; i++)
        {
            features.Reset();
            HttpExchange exchange = application.CreateContext(features);
            Task handled = application.ProcessRequestAsync(exchange);
            if (!handled.IsCompletedSuccessfully) throw new InvalidOperationException("the read did not complete in place");
            application.DisposeContext(exchange, null);
        }
    }

    private static ValueTask<RpcResult<KvRow?>> Find(DirEntry entry, KeyRequest request) =>
        new(RpcResult<KvRow?>.Ok(request.Key.Span.SequenceEqual(entry.Key) ? entry : default(KvRow?), new QueryMeta(entry.ModifyIndex, TimeSpan.Zero, true)));
}
