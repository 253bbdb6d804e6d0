using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Daemon.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

public sealed class DirectSessionTests
{
    [Fact]
    public async Task Pipelined_responses_stay_in_order_across_the_handoff_to_Kestrel()
    {
        await using HttpTestServer server = await StartAsync();
        using Socket client = await server.ConnectAsync();
        const string End = " HTTP/1.1\r\nHost: a\r\n";

        await client.SendAsync(Encoding.ASCII.GetBytes(
            $"GET /echo?1{End}\r\nPUT /echo?2{End}Content-Length: 4\r\n\r\nbodyGET /echo?3{End}\r\n"
            + $"PUT /echo?4{End}Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\nGET /echo?5{End}Connection: close\r\n\r\n"));

        string responses = Encoding.ASCII.GetString(await HttpTestServer.ReadToEndAsync(client));
        Assert.Equal(["?1 ", "?2 body", "?3 ", "?4 abc", "?5 "], Bodies(responses));
    }

    [Fact]
    public async Task Fragmented_request_is_served()
    {
        await using HttpTestServer server = await StartAsync();
        string body = new('b', 100_000);
        string request = $"PUT /echo? HTTP/1.1\r\nHost: a\r\nX-Long: {new string('x', 2000)}\r\nContent-Length: {body.Length}\r\n\r\n{body}"
            + "GET /echo?last HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
        foreach (int part in (int[])[7, 511, 512, 2300, 50_000])
        {
            using Socket client = await server.ConnectAsync();
            client.NoDelay = true;
            for (int sent = 0; sent < request.Length; sent += part)
                await client.SendAsync(Encoding.ASCII.GetBytes(request[sent..Math.Min(request.Length, sent + part)]));

            string responses = Encoding.ASCII.GetString(await HttpTestServer.ReadToEndAsync(client));
            Assert.Equal(["? " + body, "?last "], Bodies(responses));
        }
    }

    [Fact]
    public async Task Blocked_handler_is_notified_of_client_disconnect()
    {
        var aborted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var waits = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using HttpTestServer server = await HttpTestServer.StartAsync(routes => routes.Add("/wait", "GET", async exchange =>
        {
            using CancellationTokenRegistration registration = exchange.Aborted.Register(aborted.SetResult);
            waits.SetResult();
            await aborted.Task;
        }));
        using (Socket client = await server.ConnectAsync())
        {
            await client.SendAsync("GET /wait HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
            await waits.Task.WaitAsync(Until.Deadline);
        }

        await aborted.Task.WaitAsync(Until.Deadline);
    }

    [Fact]
    public async Task Connection_is_reusable_after_a_blocking_request()
    {
        var change = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using HttpTestServer server = await StartAsync(routes => routes.Add("/wait", "GET", async exchange =>
        {
            await change.Task.WaitAsync(exchange.Aborted);
            exchange.Text(StatusCodes.Status200OK, "changed");
        }));
        using Socket client = await server.ConnectAsync();
        await client.SendAsync("GET /wait HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
        change.SetResult();
        byte[] response = new byte[2000];
        int received = await client.ReceiveAsync(response);
        Assert.EndsWith("changed", Encoding.ASCII.GetString(response, 0, received), StringComparison.Ordinal);

        await client.SendAsync("GET /echo?next HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"u8.ToArray());

        Assert.Equal(["?next "], Bodies(Encoding.ASCII.GetString(await HttpTestServer.ReadToEndAsync(client))));
    }

    /// <summary>Watchers send repeated requests on one connection, and Kestrel would use twice the memory for each watcher.</summary>
    [Fact]
    public async Task Repeated_blocking_queries_are_never_handed_to_Kestrel()
    {
        await using HttpTestServer server = await StartAsync(routes => routes.Add("/wait", "GET", static async exchange =>
        {
            await Task.Delay(1, exchange.Aborted);
            exchange.Text(StatusCodes.Status200OK, exchange.RequestHeaders is RequestHead ? "direct" : "handed over");
        }));
        using Socket client = await server.ConnectAsync();
        byte[] response = new byte[2000];
        for (int round = 0; round < 50; round++)
        {
            await client.SendAsync(Encoding.ASCII.GetBytes($"GET /wait HTTP/1.1\r\nHost: a\r\nX: {new string('x', round * 37 % 700)}\r\n\r\n"));
            Assert.EndsWith("direct", Encoding.ASCII.GetString(response, 0, await client.ReceiveAsync(response)), StringComparison.Ordinal);
        }
    }

    /// <summary>
    /// An error response checks whether the client is still connected, and the next request can end at any offset in the buffer.
    /// </summary>
    [Fact]
    public async Task Connection_is_reusable_after_errors_for_requests_of_any_length()
    {
        await using HttpTestServer server = await StartAsync(routes => routes.Add("/refuse", "GET", static exchange =>
        {
            exchange.Error("no");
            return default;
        }));
        using Socket client = await server.ConnectAsync();
        byte[] response = new byte[2000];
        for (int length = 0; length < 700; length++)
        {
            await client.SendAsync(Encoding.ASCII.GetBytes($"GET /refuse HTTP/1.1\r\nHost: a\r\nX: {new string('x', length * 37 % 700)}\r\n\r\n"));
            int received = await client.ReceiveAsync(response);
            Assert.StartsWith("HTTP/1.1 500", Encoding.ASCII.GetString(response, 0, received), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Stopped_server_closes_idle_connections()
    {
        HttpTestServer server = await StartAsync();
        using Socket client = await server.ConnectAsync();
        await client.SendAsync("GET /echo? HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
        await client.ReceiveAsync(new byte[2000]);

        Task stopped = server.DisposeAsync().AsTask();

        Assert.Empty(await HttpTestServer.ReadToEndAsync(client));
        await stopped;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stopping_server_waits_for_an_in_flight_request_until_the_timeout(bool hasLongTimeout)
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var change = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using HttpTestServer server = await StartAsync(routes => routes.Add("/wait", "GET", async exchange =>
        {
            begun.SetResult();
            await change.Task.WaitAsync(exchange.Aborted);
            exchange.Text(StatusCodes.Status200OK, "changed");
        }));
        using Socket client = await server.ConnectAsync();
        await client.SendAsync("GET /wait HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
        await begun.Task.WaitAsync(Until.Deadline);

        Task stopped = server.Server.StopAsync(new CancellationToken(canceled: !hasLongTimeout));
        if (hasLongTimeout) change.SetResult();

        Assert.Equal(hasLongTimeout ? ["changed"] : [], Bodies(Encoding.ASCII.GetString(await HttpTestServer.ReadToEndAsync(client))));
        await stopped.WaitAsync(Until.Deadline);
    }

    private static Task<HttpTestServer> StartAsync(Action<RouteTable>? map = null) => HttpTestServer.StartAsync(routes =>
    {
        map?.Invoke(routes);
        routes.Add("/echo", "GET,PUT", async exchange =>
        {
            ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
            string query = exchange.RawTarget[exchange.RawTarget.IndexOf('?', StringComparison.Ordinal)..];
            exchange.Text(StatusCodes.Status200OK, $"{query} {Encoding.ASCII.GetString(body.Span)}");
        });
    });

    private static IEnumerable<string> Bodies(string responses) => responses.Split("HTTP/1.1 200 OK\r\n").Skip(1)
        .Select(static response => response[(response.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4)..]);
}
