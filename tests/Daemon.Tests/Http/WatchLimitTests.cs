using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Tests.Config;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class WatchLimitTests
{
    private const int Limit = 3;

    private TaskCompletionSource _change = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _waiting;

    /// <summary>The header sends a request to Kestrel, where it is not parked.</summary>
    public static TheoryData<string> Headers => ["", "Upgrade: none\r\n"];

    [Theory]
    [MemberData(nameof(Headers))]
    public async Task Excess_watch_is_rejected_and_disconnected_while_other_requests_succeed(string header)
    {
        await using HttpTestServer server = await StartAsync();
        Socket[] leaked = await FillAsync(server, header);

        // Returns only if the server closes the connection.
        RawResponse excess = await server.ExchangeAsync(Encode("?hash=a", header));

        Assert.Equal((429, WatchLimiter.Rejection), (excess.Status, excess.Body));
        Assert.Equal(200, (await server.GetRawAsync("/")).Status);
        foreach (Socket socket in leaked) socket.Dispose();
        await Until.True(() => Volatile.Read(ref _waiting) == 0);
        _change.SetResult();
        await Until.True(async () => (await server.SendRawAsync("GET", "/v1/watch?index=1")).Status == 200);
    }

    [Theory]
    [MemberData(nameof(Headers))]
    public async Task Completed_watches_free_their_slots_while_their_connections_stay_open(string header)
    {
        await using HttpTestServer server = await StartAsync();
        Socket[] completed = await FillAsync(server, header);
        _change.SetResult();
        // A connection handles its next request only after its watch has ended.
        foreach (Socket socket in completed) await socket.SendAsync("GET / HTTP/1.1\r\nHost: test\r\n\r\n"u8.ToArray());
        foreach (Socket socket in completed) await ReceiveUntilAsync(socket, "Consul Agent");
        _change = new(TaskCreationOptions.RunContinuationsAsynchronously);

        Socket[] next = await FillAsync(server, header);

        Assert.Equal(429, (await server.ExchangeAsync(Encode("?index=1", header))).Status);
        foreach (Socket socket in completed.Concat(next)) socket.Dispose();
    }

    [Theory]
    [InlineData(true, "", 9)]
    [InlineData(true, "Upgrade: none\r\n", 6)]
    [InlineData(false, "Upgrade: none\r\n", 9)]
    public async Task Server_holds_fewer_watches_if_Kestrel_serves_them(bool isServer, string header, int expected)
    {
        var memory = new RequestMemory(MemoryBudget.Process, isServer ? static () => 0 : null);
        await using HttpTestServer server = await StartAsync(new HttpOptions { MaxWatches = 9, Memory = memory });

        Socket[] watches = await FillAsync(server, header, expected);

        Assert.Equal(429, (await server.ExchangeAsync(Encode("?index=1", header))).Status);
        foreach (Socket socket in watches) socket.Dispose();
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("limits { http_max_conns_per_client = 0 }", false)]
    [InlineData("limits { http_max_conns_per_client = 50 }", false)]
    public void Explicit_connection_limit_replaces_the_budget(string config, bool isLimited)
    {
        HttpOptions options = HttpSettings.From(ConfigSetup.Server(config).Config);

        Assert.Equal(isLimited ? MemoryBudget.Process.GetWatches(isServer: true) : long.MaxValue, options.MaxWatches);
        Assert.Equal(isLimited, options.LimitsTlsConnections);
    }

    private static byte[] Encode(string query, string header) =>
        Encoding.ASCII.GetBytes($"GET /v1/watch{query} HTTP/1.1\r\nHost: test\r\n{header}\r\n");

    private static async Task ReceiveUntilAsync(Socket socket, string text)
    {
        byte[] buffer = new byte[4096];
        for (string received = ""; !received.Contains(text, StringComparison.Ordinal);)
        {
            int count = await socket.ReceiveAsync(buffer).WaitAsync(Until.Deadline);
            Assert.NotEqual(0, count);
            received += Encoding.ASCII.GetString(buffer, 0, count);
        }
    }

    private Task<HttpTestServer> StartAsync(HttpOptions? options = null)
    {
        var read = new BlockingRead<CancellationToken, string>(WaitAsync, static (response, _, text) => response.ErrorAsync(text));
        return HttpTestServer.StartAsync(
            routes => routes.Add("/v1/watch", "GET", exchange => _change.Task.IsCompleted
                ? default : read.ServeAsync(exchange, exchange.Aborted, isBlocking: true)),
            options ?? new HttpOptions { MaxWatches = Limit });
    }

    private async Task<Socket[]> FillAsync(HttpTestServer server, string header, int count = Limit)
    {
        Socket[] sockets = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => server.ConnectAsync()));
        foreach (Socket socket in sockets) await socket.SendAsync(Encode("?index=1", header));
        await Until.True(() => Volatile.Read(ref _waiting) == count);
        return sockets;
    }

    private async ValueTask<RpcResult<string>> WaitAsync(CancellationToken aborted)
    {
        Task change = _change.Task;
        Interlocked.Increment(ref _waiting);
        await change.WaitAsync(aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _waiting);
        return RpcResult<string>.Ok("ended");
    }
}
