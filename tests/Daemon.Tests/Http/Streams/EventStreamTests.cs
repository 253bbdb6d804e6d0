using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Streams;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Http.Streams;

/// <summary>Tests the delivery of a scripted feed's events over each kind of connection.</summary>
public sealed class EventStreamTests : IAsyncLifetime, IDisposable
{
    private const int Megabyte = 1024 * 1024;

    /// <summary>More than the socket buffers and the HTTP/2 window of a client can hold.</summary>
    private const int FloodMegabytes = 24;

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedFeed _feed = new();
    private readonly OneToken _token = new();
    private readonly EventStreams _streams;
    private HttpTestServer? _server;
    private HttpClient _http = null!;

    public EventStreamTests() => _streams = new EventStreams(
        new DeliveryAuthorizer(_token, "dc1", deniesWhenDown: false, _time), _time, NoMetrics.Instance, NullLogger.Instance);

    public static TheoryData<string> Transports => ["http", "kestrel", "https", "h2"];

    public ValueTask InitializeAsync() => default;

    public async ValueTask DisposeAsync()
    {
        _streams.Dispose();
        if (_server is not null) await _server.DisposeAsync();
        Dispose();
    }

    public void Dispose()
    {
        _streams.Dispose();
        _http.Dispose();
    }

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task Streams_share_a_feed_until_the_last_client_disconnects(string transport)
    {
        await StartAsync(transport);
        using (SseClient first = await OpenAsync(), second = await OpenAsync())
        {
            await Until.True(() => _feed.Followers == 1);
            _feed.Commit();
            _feed.Commit();
            foreach (SseClient client in new[] { first, second })
            {
                Assert.Equal(new SseEvent("resync", "1", "\"all\""), await client.ReadAsync());
                Assert.Equal(new SseEvent("change", "2", "\"x\""), await client.ReadAsync());
                Assert.Equal(3UL, (await client.ExpectAsync("change")).Index);
            }

            Assert.Equal((1, (2, 1)), (_feed.CatchUps, _streams.Counts));
        }

        await Until.True(() => _streams.Counts == (0, 0) && _feed.Followers == 0);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task Shutdown_ends_a_stream_without_an_error(string transport)
    {
        await StartAsync(transport);
        using SseClient client = await OpenAsync();
        await client.ExpectAsync("resync");
        _streams.Dispose();
        Assert.Null(await client.ReadAsync());
    }

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task Client_that_stops_reading_is_disconnected(string transport)
    {
        await StartAsync(transport);
        using SseClient client = await OpenAsync();
        await client.ExpectAsync("resync");
        _feed.Commit(FloodMegabytes * Megabyte);
        await _time.AdvanceUntil(s_second, () => _streams.Counts == (0, 0));
        await Assert.ThrowsAnyAsync<IOException>(client.ReadAsync);
    }

    [Fact]
    public async Task Slow_client_misses_nothing_and_delays_no_other_client()
    {
        await StartAsync();
        using SseClient slow = await OpenAsync(index: 1), fast = await OpenAsync(index: 1);
        for (ulong index = 2; index < 2 + FloodMegabytes; index++)
        {
            _feed.Commit(Megabyte);
            Assert.Equal(index, (await fast.ExpectAsync("change")).Index);
        }

        for (ulong index = 2; index < 2 + FloodMegabytes; index++) Assert.Equal(index, (await slow.ExpectAsync("change")).Index);
        Assert.True(_feed.CatchUps > 1, "the topic retained all events for the slow client");
    }

    [Fact]
    public async Task Clients_that_resume_during_writes_receive_each_event_once()
    {
        const ulong Last = 400;
        await StartAsync();
        Task[] readers = [.. Enumerable.Range(1, 4).Select(number => FollowAsync(eventsPerConnection: 7 * number))];
        for (ulong index = 2; index <= Last; index++)
        {
            _feed.Commit();
            if (index % 4 == 0) await Task.Delay(1);
        }

        await Task.WhenAll(readers);

        async Task FollowAsync(int eventsPerConnection)
        {
            for (ulong index = 1; index < Last;)
            {
                using SseClient client = await OpenAsync(index);
                for (int i = 0; i < eventsPerConnection && index < Last; i++)
                    Assert.Equal(++index, (await client.ExpectAsync("change")).Index);
            }
        }
    }

    [Fact]
    public async Task Header_takes_precedence_over_the_index_parameter()
    {
        await StartAsync();
        for (int i = 0; i < 3; i++) _feed.Commit();
        using SseClient byParameter = await SseClient.OpenAsync(_http, "/events?index=2");
        using SseClient byHeader = await SseClient.OpenAsync(_http, "/events?index=2", lastEventId: "3");
        Assert.Equal((3UL, 4UL), ((await byParameter.ExpectAsync("change")).Index, (await byHeader.ExpectAsync("change")).Index));
    }

    [Theory]
    [InlineData("", "1-ab", "change")]
    [InlineData("?index=1&view=ab", null, "change")]
    [InlineData("?index=1-ab", null, "change")]
    [InlineData("?index=1-cd", null, "resync")]
    [InlineData("", "1-cd", "resync")]
    [InlineData("?index=1", null, "resync")]
    public async Task Stream_resumes_only_with_the_same_view(string query, string? lastEventId, string type)
    {
        await StartAsync();
        _feed.View = "ab";
        _feed.Commit();
        using SseClient client = await SseClient.OpenAsync(_http, "/events" + query, lastEventId);
        Assert.Equal("2-ab", (await client.ExpectAsync(type)).Id);
    }

    [Fact]
    public async Task Stream_whose_view_differs_from_its_topic_still_sends_events()
    {
        await StartAsync();
        using SseClient first = await OpenAsync(index: 1);
        await Until.True(() => _feed.Followers == 1);
        _feed.View = "ab";
        using SseClient second = await SseClient.OpenAsync(_http, "/events?index=1&view=cd").WaitAsync(Until.Deadline);
        Assert.Equal("1-ab", (await second.ExpectAsync("resync")).Id);
    }

    [Fact]
    public async Task Restore_sends_one_shared_resync_to_each_stream()
    {
        await StartAsync();
        using SseClient first = await OpenAsync(index: 1), second = await OpenAsync(index: 1);
        _feed.Restore();
        foreach (SseClient client in new[] { first, second }) Assert.Equal(2UL, (await client.ExpectAsync("resync")).Index);
        _feed.Commit();
        foreach (SseClient client in new[] { first, second }) Assert.Equal(3UL, (await client.ExpectAsync("change")).Index);
        Assert.Equal(1, _feed.CatchUps);
    }

    [Fact]
    public async Task Keep_alive_carries_an_index_that_has_advanced_without_an_event()
    {
        await StartAsync();
        using SseClient client = await OpenAsync();
        await client.ExpectAsync("resync");
        _feed.Skip();
        await Until.True(() => _feed.FollowedIndex == 2);
        Task<SseEvent?> next = client.ReadBlockAsync();
        await _time.AdvanceUntil(s_second, () => next.IsCompleted);
        Assert.Equal(new SseEvent("", "2", ""), await next);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Changed_permissions_end_the_stream_before_the_next_event(bool isIdle)
    {
        await StartAsync();
        using SseClient client = await OpenAsync();
        await client.ExpectAsync("resync");
        _token.Current = new ResolvedToken { Authorizer = Authorizer.DenyAll, PermissionsVersion = "later" };
        if (isIdle) _time.Advance(s_second);
        else _feed.Commit();
        SseEvent error = await client.ExpectAsync("error");
        Assert.Equal((0UL, EventStreams.PermissionsChanged), (error.Index, error.Json.GetProperty("Error").GetString()));
        Assert.Null(await client.ReadAsync());
    }

    [Fact]
    public async Task Short_outage_is_hidden_and_a_long_one_ends_the_stream()
    {
        await StartAsync();
        using SseClient client = await OpenAsync(index: 1);
        await Until.True(() => _feed.Followers == 1);
        _feed.Fail(RpcErrors.NoLeader);
        await Until.True(() => _feed.Followers == 0);
        _feed.Commit();
        _feed.Fail(null);
        await _time.AdvanceUntil(s_second / 20, () => _feed.FollowedIndex == 2);
        await client.ExpectAsync("change");

        _feed.Fail(RpcErrors.NoLeader);
        await _time.AdvanceUntil(s_second, () => _streams.Counts.Topics == 0);
        Assert.Equal(new SseEvent("error", null, """{"Error":"No cluster leader"}"""), await client.ReadAsync());
        Assert.Null(await client.ReadAsync());
    }

    [Fact]
    public async Task Streams_report_a_stale_feed_and_its_recovery()
    {
        await StartAsync();
        using SseClient first = await OpenAsync(index: 1);
        _feed.Staleness = new Staleness(new LeaderContact(6 * s_second, KnownLeader: false), ExceedsLimit: false);
        Assert.Equal(new SseEvent("stale", null, """{"LastContact":6000,"KnownLeader":false}"""), await TickUntilEventAsync(first));
        using SseClient later = await OpenAsync(index: 1);
        await later.ExpectAsync("stale");
        _feed.Staleness = null;
        Assert.Equal("current", (await TickUntilEventAsync(first))!.Type);
        await later.ExpectAsync("current");
    }

    [Fact]
    public async Task Exceeding_max_stale_ends_the_stream()
    {
        await StartAsync();
        using SseClient client = await OpenAsync(index: 1);
        _feed.Staleness = new Staleness(new LeaderContact(6 * s_second, KnownLeader: false), ExceedsLimit: true);
        Assert.Equal(StreamTopic.TooStale, (await TickUntilEventAsync(client))!.Json.GetProperty("Error").GetString());
        Assert.Null(await client.ReadAsync());
    }

    [Fact]
    public async Task Only_a_reconnecting_client_gets_a_transient_error_as_an_event()
    {
        await StartAsync();
        _feed.Fail(RpcErrors.NoLeader);
        Assert.Equal(HttpStatusCode.InternalServerError, (await Assert.ThrowsAsync<HttpRequestException>(() => OpenAsync())).StatusCode);
        using (SseClient client = await OpenAsync(index: 1)) await client.ExpectAsync("error");
        _token.Current = ResolvedToken.NotFound;
        Assert.Equal(HttpStatusCode.Forbidden, (await Assert.ThrowsAsync<HttpRequestException>(() => OpenAsync(index: 1))).StatusCode);
        Assert.Equal((0, 0), _streams.Counts);
    }

    [Theory]
    [InlineData("?index=-1", "X: y", "Invalid index")]
    [InlineData("", "Last-Event-ID: seven", "Invalid Last-Event-ID header")]
    [InlineData("?index=1&view=%0A", "X: y", "Invalid view")]
    [InlineData("?consistent", "X: y", "Streams do not support ?consistent")]
    public async Task Invalid_request_gets_a_400(string query, string header, string reason)
    {
        await StartAsync();
        RawResponse response = await _server!.GetRawAsync("/events" + query, header);
        Assert.Equal(400, response.Status);
        Assert.Contains(reason, response.Body, StringComparison.Ordinal);
    }

    private async Task<SseEvent?> TickUntilEventAsync(SseClient client)
    {
        Task<SseEvent?> next = client.ReadAsync();
        await _time.AdvanceUntil(s_second, () => next.IsCompleted);
        return await next;
    }

    private Task<SseClient> OpenAsync(ulong? index = null) => SseClient.OpenAsync(_http, "/events", index?.ToString());

    [Theory]
    [InlineData("http")]
    [InlineData("kestrel")]
    [InlineData("https")]
    [InlineData("h2")]
    public async Task Stream_counts_as_a_watch_until_its_client_disconnects(string transport)
    {
        await StartAsync(transport, maxWatches: 1);
        using (await OpenAsync()) Assert.Equal(HttpStatusCode.TooManyRequests, await GetStatusAsync());
        await Until.True(async () => await GetStatusAsync() == HttpStatusCode.OK);

        async Task<HttpStatusCode> GetStatusAsync()
        {
            using HttpResponseMessage response = await _http.GetAsync("/events", HttpCompletionOption.ResponseHeadersRead);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Token_that_was_unresolved_at_the_start_is_not_taken_for_a_changed_one()
    {
        await StartAsync();
        var key = new TopicKey("kv", "dc1", "secret", Permissions: null);
        Assert.Null(await _streams.AuthorizeAsync(key));
        Assert.Equal(EventStreams.PermissionsChanged, await _streams.AuthorizeAsync(key with { Permissions = "earlier" }));
    }

    private async Task StartAsync(string transport = "http", long maxWatches = long.MaxValue)
    {
        bool isEncrypted = transport is "https" or "h2";
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        using TlsFiles files = TlsFiles.With(ca, certificate);
        var options = new HttpOptions
        {
            Listeners = [new HttpListenAddress { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), IsEncrypted = isEncrypted }],
            Limits = new() { HttpsHandshakeTimeout = Until.Deadline },
            MaxWatches = maxWatches,
        };
        _server = await HttpTestServer.StartAsync(routes => routes.Add("/events", "GET", HandleAsync), options, tls: files.Load());
        var handler = new SocketsHttpHandler { MaxResponseDrainSize = 0, ResponseDrainTimeout = TimeSpan.Zero };
        handler.SslOptions.CertificateChainPolicy = ChainPolicies.Create([X509Certificate2.CreateFromPem(ca.Pem)]);
        _http = new HttpClient(handler)
        {
            BaseAddress = new Uri($"{(isEncrypted ? "https" : "http")}://{_server.EndPoint}"),
            DefaultRequestVersion = transport == "h2" ? HttpVersion.Version20 : HttpVersion.Version11,
        };
        _http.DefaultRequestHeaders.Host = "localhost";
        // The fast path leaves a request with this header to Kestrel.
        if (transport == "kestrel") _http.DefaultRequestHeaders.Add("Upgrade", "none");
    }

    private ValueTask HandleAsync(HttpExchange exchange)
    {
        var request = new KeyRequest();
        return StreamEndpoint.TryParseOptions(exchange, request)
            ? StreamEndpoint.RespondAsync(exchange, _streams, request, "scripted", _feed)
            : default;
    }

    private sealed class OneToken : ITokenResolver
    {
        public ResolvedToken Current { get; set; } = ResolvedToken.Unchecked;

        public bool IsEnabled => true;

        public ValueTask<ResolvedToken> ResolveAsync(string secret) => new(Current);
    }
}
