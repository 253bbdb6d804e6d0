using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Daemon.Calls;
using Consul.Fast.Daemon.Calls.Methods;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Tests.Calls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

public sealed class SleepingCallTests
{
    private const string Close = "Connection: close\r\n";
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(20);

    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();
    private readonly ConcurrentDictionary<HttpExchange, bool> _exchanges = new();

    [Fact]
    public async Task Watches_share_their_exchanges_and_each_gets_the_result_of_its_one_call()
    {
        await using HttpTestServer server = await StartAsync();
        List<(Socket Client, Call Call)> watches = [];
        for (int i = 0; i < 200; i++) watches.Add((await SendAsync(server, Get($"key-{i}?index=1", Close)), await NextCallAsync()));
        Assert.InRange(_exchanges.Count, 1, watches.Count / 2);

        foreach ((_, Call call) in watches) call.Answer();

        for (int i = 0; i < watches.Count; i++)
        {
            using Socket client = watches[i].Client;
            Assert.Contains($"\"Key\":\"key-{i}\"", RawAnswer.Parse(await HttpTestServer.ReadToEndAsync(client)).Body, StringComparison.Ordinal);
        }

        Assert.Equal(0, _calls.Reader.Count);
    }

    [Theory]
    [InlineData("a?index=1", null)]
    [InlineData("a%20b?index=1&raw&max_stale=1m", null)]
    [InlineData("a?index=1", "No cluster leader")]
    [InlineData("a?index=1", "Permission denied")]
    public async Task Answer_is_that_of_the_web_server(string target, string? error)
    {
        await using HttpTestServer server = await StartAsync();

        Task<RawAnswer> bothWays = server.GetRawAsync("/v1/kv/" + target);
        for (int way = 0; way < 2; way++) (await NextCallAsync()).Answer(error);

        RawAnswer answer = await bothWays;
        Assert.Equal(error ?? "7", error is null ? answer.Header("X-Consul-Index") : answer.Body);
    }

    [Fact]
    public async Task Requests_before_a_watch_are_answered_at_once_and_those_behind_it_after_it()
    {
        await using HttpTestServer server = await StartAsync();
        using Socket client = await SendAsync(server, Get("before?raw") + Get("watch?raw&index=1") + Get("behind?raw", Close));
        byte[] first = new byte[2000];
        Assert.EndsWith("before", Encoding.ASCII.GetString(first, 0, await client.ReceiveAsync(first).WaitAsync(s_deadline)), StringComparison.Ordinal);

        (await NextCallAsync()).Answer();

        Assert.Matches("(?s)^HTTP/1.1 200.*\r\n\r\nwatchHTTP/1.1 200.*\r\n\r\nbehind$", Encoding.ASCII.GetString(await HttpTestServer.ReadToEndAsync(client)));
    }

    [Fact]
    public async Task Call_is_cancelled_when_its_client_goes()
    {
        await using HttpTestServer server = await StartAsync();
        Socket client = await SendAsync(server, Get("a?index=1"));
        Call call = await NextCallAsync();

        client.Dispose();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.Delay(s_deadline, call.Request.Cancellation));
        call.Answer(RpcErrors.Canceled);
    }

    [Fact]
    public async Task Call_that_throws_costs_its_connection_alone()
    {
        await using HttpTestServer server = await StartAsync();
        using Socket client = await SendAsync(server, Get("a?index=1"));

        (await NextCallAsync()).Result.SetException(new InvalidOperationException("defect"));

        Assert.Empty(await HttpTestServer.ReadToEndAsync(client));
        Assert.Equal("b", (await server.GetRawAsync("/v1/kv/b?raw")).Body);
    }

    private static string Get(string target, string headers = "") => $"GET /v1/kv/{target} HTTP/1.1\r\nHost: a\r\n{headers}\r\n";

    private static async Task<Socket> SendAsync(HttpTestServer server, string requests)
    {
        Socket client = await server.ConnectAsync();
        await client.SendAsync(Encoding.ASCII.GetBytes(requests));
        return client;
    }

    private Task<Call> NextCallAsync() => _calls.Reader.ReadAsync().AsTask().WaitAsync(s_deadline);

    private Task<HttpTestServer> StartAsync() => HttpTestServer.StartAsync(routes =>
    {
        var keys = new RouteTable();
        new KvEndpoint(new MethodTable().Serve(KvsMethods.Get, ReadAsync).AsServices()).Map(keys);
        routes.Add("/v1/kv/", "GET", exchange =>
        {
            _exchanges[exchange] = true;
            return keys.Routes[0].Handler(exchange);
        });
    });

    private ValueTask<RpcResult<DirEntry?>> ReadAsync(KeyRequest request)
    {
        var call = new Call(request, new TaskCompletionSource<RpcResult<DirEntry?>>());
        if (request.MinQueryIndex == 0) call.Answer();
        else _calls.Writer.TryWrite(call);
        return new ValueTask<RpcResult<DirEntry?>>(call.Result.Task);
    }

    private sealed record Call(KeyRequest Request, TaskCompletionSource<RpcResult<DirEntry?>> Result)
    {
        /// <summary>With the key as its value, as the request names it now.</summary>
        public void Answer(string? error = null) => Result.SetResult(error is null
            ? RpcResult<DirEntry?>.Ok(
                new DirEntry { Key = Request.Key.ToArray(), Value = Request.Key.ToArray(), ModifyIndex = 7 }, new QueryMeta(7, TimeSpan.Zero, true))
            : RpcResult<DirEntry?>.Fail(error));
    }
}
