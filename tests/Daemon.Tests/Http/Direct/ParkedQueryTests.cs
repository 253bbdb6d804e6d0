using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using System.Threading.Tasks.Sources;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

public sealed class ParkedQueryTests
{
    private const string Close = "Connection: close\r\n";
    private static readonly TimeSpan s_deadline = Until.Deadline;

    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();
    private readonly ConcurrentQueue<HttpExchange> _runs = new();
    private int _renders;

    [Fact]
    public async Task Watches_share_exchanges_and_each_gets_the_result_of_its_own_rpc()
    {
        await using HttpTestServer server = await StartAsync();
        List<(Socket Client, Call Call)> watches = [];
        for (int i = 0; i < 200; i++) watches.Add((await SendAsync(server, Get($"key-{i}?index=1", Close)), await NextCallAsync()));
        Assert.InRange(_runs.Distinct().Count(), 1, watches.Count / 2);

        foreach ((_, Call call) in watches) call.Respond();

        for (int i = 0; i < watches.Count; i++)
        {
            using Socket client = watches[i].Client;
            Assert.Contains($"\"Key\":\"key-{i}\"", RawResponse.Parse(await HttpTestServer.ReadToEndAsync(client)).Body, StringComparison.Ordinal);
        }

        Assert.Equal(0, _calls.Reader.Count);
        Assert.Equal(watches.Count, _runs.Count);
    }

    [Fact]
    public async Task Agent_local_waits_share_exchanges_and_start_only_once()
    {
        var waits = Channel.CreateUnbounded<TaskCompletionSource<string>>();
        var read = new BlockingRead<string, string>(async _ => await Begin(), static (response, _, text) => response.TextAsync(200, text));
        await using HttpTestServer server = await HttpTestServer.StartAsync(routes => routes.Add("/v1/kv/", "GET", exchange =>
        {
            _runs.Enqueue(exchange);
            return read.ServeAsync(exchange, exchange.Argument, isBlocking: true);
        }));
        List<(Socket Client, TaskCompletionSource<string> Wait)> watches = [];
        for (int i = 0; i < 200; i++)
            watches.Add((await SendAsync(server, Get("a", Close)), await waits.Reader.ReadAsync().AsTask().WaitAsync(s_deadline)));
        Assert.InRange(_runs.Distinct().Count(), 1, watches.Count / 2);

        for (int i = 0; i < watches.Count; i++)
        {
            using Socket client = watches[i].Client;
            watches[i].Wait.SetResult($"result {i}");
            Assert.Equal($"result {i}", RawResponse.Parse(await HttpTestServer.ReadToEndAsync(client)).Body);
        }

        Assert.Equal(0, waits.Reader.Count);
        Assert.Equal(watches.Count, _runs.Count);

        ValueTask<string> Begin()
        {
            var wait = new TaskCompletionSource<string>();
            waits.Writer.TryWrite(wait);
            return new ValueTask<string>(wait.Task);
        }
    }

    [Theory]
    [InlineData("a?index=1", null)]
    [InlineData("a%20b?index=1&raw&max_stale=1m", null)]
    [InlineData("a?index=1", "No cluster leader")]
    [InlineData("a?index=1", "Permission denied")]
    public async Task Response_matches_Kestrel(string target, string? error)
    {
        await using HttpTestServer server = await StartAsync();

        Task<RawResponse> bothWays = server.GetRawAsync("/v1/kv/" + target);
        for (int way = 0; way < 2; way++) (await NextCallAsync()).Respond(error);

        RawResponse response = await bothWays;
        Assert.Equal(error ?? "7", error is null ? response.Header("X-Consul-Index") : response.Body);
    }

    [Theory]
    [InlineData("", "same", 7ul, true)]
    [InlineData("", "other", 7ul, false)]
    [InlineData("", "same", 8ul, false)]
    [InlineData("X-Consul-Token: another\r\n", "same", 7ul, false)]
    public async Task Watch_reuses_the_previous_response_only_for_the_same_request_and_result(
        string header, string value, ulong index, bool isShared)
    {
        await using HttpTestServer server = await StartCountingRendersAsync();
        (Socket first, Call firstCall) = await ParkAsync(server, "");
        (Socket second, Call secondCall) = await ParkAsync(server, header);
        DirEntry entry = Entry("same");

        await Task.Run(() =>
        {
            using WorkBatch batch = WorkBatch.Begin();
            firstCall.Result.SetResult(RpcResult<KvRow?>.Ok(entry, new QueryMeta(7, TimeSpan.Zero, true)));
            secondCall.Result.SetResult(RpcResult<KvRow?>.Ok(value == "same" ? entry : Entry(value), new QueryMeta(index, TimeSpan.Zero, true)));
        });

        Assert.Equal("same", (await ReceiveAsync(first)).Body);
        Assert.Equal(value, (await ReceiveAsync(second)).Body);
        Assert.Equal(isShared ? 1 : 2, _renders);
        await second.SendAsync(Encoding.ASCII.GetBytes(Get("next?raw")));
        Assert.Equal("next", (await ReceiveAsync(second)).Body);
        first.Dispose();
        second.Dispose();
    }

    [Fact]
    public async Task Consecutive_identical_watches_render_once_and_keep_their_connections()
    {
        await using HttpTestServer server = await StartCountingRendersAsync();
        DirEntry one = Entry("one");
        DirEntry other = Entry("other");
        DirEntry[] results = [one, one, one, other, other, one];
        List<(Socket Client, Call Call)> watches = [];
        for (int i = 0; i < results.Length; i++) watches.Add(await ParkAsync(server, "", behind: Get($"next-{i}?raw", Close)));

        await Task.Run(() =>
        {
            using WorkBatch batch = WorkBatch.Begin();
            for (int i = 0; i < results.Length; i++)
                watches[i].Call.Result.SetResult(RpcResult<KvRow?>.Ok(results[i], new QueryMeta(7, TimeSpan.Zero, true)));
        });

        for (int i = 0; i < results.Length; i++)
        {
            using Socket client = watches[i].Client;
            Assert.Matches(
                $"(?s)^HTTP/1.1 200.*\r\n\r\n{Encoding.ASCII.GetString(results[i].Value!)}HTTP/1.1 200.*\r\n\r\nnext-{i}$",
                Encoding.ASCII.GetString(await HttpTestServer.ReadToEndAsync(client)));
        }

        Assert.Equal(3 + results.Length, _renders);
    }

    [Fact]
    public async Task Pipelined_requests_before_a_watch_return_immediately_and_later_ones_wait()
    {
        await using HttpTestServer server = await StartAsync();
        using Socket client = await SendAsync(server, Get("before?raw") + Get("watch?raw&index=1") + Get("behind?raw", Close));
        Assert.Equal("before", (await ReceiveAsync(client)).Body);

        (await NextCallAsync()).Respond();

        Assert.Matches("(?s)^HTTP/1.1 200.*\r\n\r\nwatchHTTP/1.1 200.*\r\n\r\nbehind$", Encoding.ASCII.GetString(await HttpTestServer.ReadToEndAsync(client)));
    }

    [Fact]
    public async Task Rpc_is_cancelled_when_its_client_disconnects()
    {
        await using HttpTestServer server = await StartAsync();
        Socket client = await SendAsync(server, Get("a?index=1"));
        Call call = await NextCallAsync();

        client.Dispose();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.Delay(s_deadline, call.Request.Cancellation));
        call.Respond(RpcErrors.Canceled);
    }

    [Fact]
    public async Task Rpc_that_throws_gets_a_500()
    {
        await using HttpTestServer server = await StartAsync();
        using Socket client = await SendAsync(server, Get("a?index=1", "Connection: close\r\n"));

        (await NextCallAsync()).Result.SetException(new InvalidOperationException("defect"));

        Assert.Equal(500, RawResponse.Parse(await HttpTestServer.ReadToEndAsync(client)).Status);
        Assert.Equal("b", (await server.GetRawAsync("/v1/kv/b?raw")).Body);
    }

    private static DirEntry Entry(string value) => new() { Key = "a"u8.ToArray(), Value = Encoding.ASCII.GetBytes(value), ModifyIndex = 7 };

    private static string Get(string target, string headers = "") => $"GET /v1/kv/{target} HTTP/1.1\r\nHost: a\r\n{headers}\r\n";

    private static async Task<Socket> SendAsync(HttpTestServer server, string requests)
    {
        Socket client = await server.ConnectAsync();
        await client.SendAsync(Encoding.ASCII.GetBytes(requests));
        return client;
    }

    private static async Task<RawResponse> ReceiveAsync(Socket client)
    {
        byte[] bytes = new byte[2000];
        return RawResponse.Parse(bytes[..await client.ReceiveAsync(bytes).WaitAsync(s_deadline)]);
    }

    /// <summary>
    /// Sends a blocking query and returns once the connection is awaiting its RPC. The connection then resumes on the thread that completes
    /// the RPC.
    /// </summary>
    private async Task<(Socket Client, Call Call)> ParkAsync(HttpTestServer server, string header, string behind = "")
    {
        Socket client = await SendAsync(server, Get("a?raw&index=1", header) + behind);
        Call call = await NextCallAsync();
        await call.Result.Awaited.WaitAsync(s_deadline);
        return (client, call);
    }

    private Task<Call> NextCallAsync() => _calls.Reader.ReadAsync().AsTask().WaitAsync(s_deadline);

    private Task<HttpTestServer> StartAsync() => HttpTestServer.StartAsync(routes =>
    {
        var keys = new RouteTable();
        new KvEndpoint(new MethodTable().Serve(KvsMethods.Get, ReadAsync).AsServices()).Map(keys);
        routes.Add("/v1/kv/", "GET", exchange =>
        {
            _runs.Enqueue(exchange);
            return keys.Routes[0].Handler(exchange);
        });
    });

    private Task<HttpTestServer> StartCountingRendersAsync() => HttpTestServer.StartAsync(routes => routes.Read<KeyRequest, KvRow?>(
        "/v1/kv/", ReadAsync, ReadStyle.Global,
        parse: static (exchange, request) =>
        {
            request.Key = exchange.ArgumentBytes;
            return true;
        },
        render: (response, _, entry) =>
        {
            Interlocked.Increment(ref _renders);
            return response.BytesAsync("text/plain", entry!.Value.Value);
        }));

    private ValueTask<RpcResult<KvRow?>> ReadAsync(KeyRequest request)
    {
        var call = new Call(request, new Completion());
        if (request.MinQueryIndex == 0) call.Respond();
        else _calls.Writer.TryWrite(call);
        return new ValueTask<RpcResult<KvRow?>>(call.Result, 0);
    }

    /// <summary>Yields its result only once, like production RPCs.</summary>
    private sealed class Completion : IValueTaskSource<RpcResult<KvRow?>>
    {
        private readonly TaskCompletionSource _awaited = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private ManualResetValueTaskSourceCore<RpcResult<KvRow?>> _core;

        public Task Awaited => _awaited.Task;

        public void SetResult(RpcResult<KvRow?> result) => _core.SetResult(result);

        public void SetException(Exception exception) => _core.SetException(exception);

        public RpcResult<KvRow?> GetResult(short token)
        {
            RpcResult<KvRow?> result = _core.GetResult(token);
            _core.Reset();
            return result;
        }

        public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
        {
            _core.OnCompleted(continuation, state, token, flags);
            _awaited.SetResult();
        }
    }

    private sealed record Call(KeyRequest Request, Completion Result)
    {
        /// <summary>Completes the RPC, using the request's current key as the value.</summary>
        public void Respond(string? error = null) => Result.SetResult(error is null
            ? RpcResult<KvRow?>.Ok(
                new DirEntry { Key = Request.Key.ToArray(), Value = Request.Key.ToArray(), ModifyIndex = 7 }, new QueryMeta(7, TimeSpan.Zero, true))
            : RpcResult<KvRow?>.Fail(error));
    }
}
