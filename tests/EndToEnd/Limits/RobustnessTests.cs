using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The agent responds to malformed or abusive client input and stays available.</summary>
public sealed class RobustnessTests(RobustnessTests.WideAgent wide) : IClassFixture<RobustnessTests.WideAgent>
{
    private const int IdleConnections = 2000;

    private readonly Agent _agent = wide.Agent;

    [Fact]
    public async Task Value_is_rejected_above_the_limit_and_accepted_at_it()
    {
        const string text = "Request body(524289 bytes) too large, max size: 524288 bytes. "
            + "See https://www.consul.io/docs/agent/options.html#kv_max_value_size.";
        Assert.Equal(text, (await _agent.Api.Put("/v1/kv/large", new byte[524_289])).Expect(413).Text);
        Assert.Equal("true", (await _agent.Api.Put("/v1/kv/large", new byte[524_288])).Expect(200).Text);
    }

    [Fact]
    public async Task Agent_survives_huge_bodies()
    {
        (await _agent.Api.Put("/v1/txn", new byte[8 * 1024 * 1024])).Expect(413);
        (await _agent.Api.Put("/v1/kv/huge", new byte[64 * 1024 * 1024])).Expect(413);
        Assert.True(await _agent.Api.HasLeader());
    }

    [Theory]
    [InlineData("/v1/txn", "[{", 400, "Failed to parse body: ")]
    [InlineData("/v1/txn", "{\"a\":1}", 400, "Failed to parse body: ")]
    [InlineData("/v1/catalog/register", "{\"Node\":1}", 400, "Request decode failed: ")]
    [InlineData("/v1/catalog/register", "", 400, "Request decode failed: EOF")]
    [InlineData("/v1/catalog/register", "{\"Bogus\":1}", 400, "Request decode failed: json: unknown field \"Bogus\"")]
    [InlineData("/v1/session/create", "{bad", 400, "Request decode failed: invalid character 'b' looking for beginning of object key string")]
    [InlineData("/v1/agent/service/register", "[]", 400, "Request decode failed: ")]
    public async Task Malformed_json_is_explained(string path, string body, int status, string start) =>
        Assert.StartsWith(start, (await _agent.Api.Put(path, body)).Expect(status).Text);

    [Theory]
    [InlineData("GET /v1/kv/%zz HTTP/1.1", "400")]
    [InlineData("GET /v1/kv/x?a=%zz HTTP/1.1", "500")]
    [InlineData("GET /v1/kv/%01 HTTP/1.1", "400")]
    [InlineData("GET /v1/kv/a//b HTTP/1.1", "301")]
    [InlineData("GET /v1/kv/%2Ffoo HTTP/1.1", "301")]
    [InlineData("GET /v1/kv HTTP/1.1", "301")]
    [InlineData("GET /v1/agent/self/ HTTP/1.1", "404")]
    [InlineData("nonsense", "400")]
    public async Task Unusual_request_lines_get_a_response(string line, string status)
    {
        string response = await Raw($"{line}\r\nHost: x\r\nConnection: close\r\n\r\n");
        Assert.StartsWith($"HTTP/1.1 {status} ", response);
        Assert.True(await _agent.Api.HasLeader());
    }

    [Fact]
    public async Task Http_1_0_is_served() => Assert.Contains(" 200 ", await Raw("GET /v1/status/leader HTTP/1.0\r\n\r\n"));

    [Theory]
    [InlineData("Host: a\r\nConnection: close\r\n\r\n", "")]
    [InlineData("\r\n", "")]
    [InlineData("content-length: 1\r\n\r\nx", "x")]
    public async Task Http_1_0_put_needs_no_length(string rest, string value)
    {
        Assert.Contains(" 200 ", await Raw("PUT /v1/kv/nginx HTTP/1.0\r\n" + rest));
        Assert.EndsWith("\r\n\r\n" + value, await Raw("GET /v1/kv/nginx?raw HTTP/1.0\r\n\r\n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pipelined_requests_are_served_in_order()
    {
        string response = await Raw("GET /v1/kv/none-1 HTTP/1.1\r\nHost: x\r\n\r\nGET /v1/status/leader HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 404 ", response);
        Assert.Contains("HTTP/1.1 200 ", response);
    }

    [Fact]
    public async Task Truncated_requests_have_no_effect()
    {
        foreach (string start in (string[])["PUT /v1/kv/half HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nonly some", "GET /v1/kv", "PUT /v1/txn HT"])
        {
            for (int i = 0; i < 50; i++)
            {
                using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync("127.0.0.1", _agent.HttpPort);
                await socket.SendAsync(Encoding.ASCII.GetBytes(start));
                if (i % 2 == 0) socket.LingerState = new LingerOption(true, 0);
            }
        }

        (await _agent.Api.Get("/v1/kv/half")).Expect(404);
    }

    [Fact]
    public async Task Idle_connections_do_not_block_others()
    {
        var idle = new List<Socket>();
        try
        {
            for (int i = 0; i < IdleConnections; i++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                idle.Add(socket);
                await socket.ConnectAsync("127.0.0.1", _agent.HttpPort);
                if (i % 2 == 0) await socket.SendAsync("GET /v1/kv/idle HTTP/1.1\r\n"u8.ToArray());
            }

            using var api = new Api($"http://{_agent.HttpAddress}");
            for (int i = 0; i < 100; i++) Assert.Equal("true", (await api.Put($"/v1/kv/beside/{i}", "x")).Expect(200).Text);
        }
        finally
        {
            idle.ForEach(socket => socket.Dispose());
        }

        Assert.True(await _agent.Api.HasLeader());
    }

    [Fact]
    public async Task Connections_of_one_client_are_limited()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"limits":{"http_max_conns_per_client":20}}""" });
        var sockets = new List<Socket>();
        try
        {
            string response = "";
            for (int i = 0; i < 25 && response.Length == 0; i++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 300 };
                sockets.Add(socket);
                await socket.ConnectAsync("127.0.0.1", agent.HttpPort);
                response = await ReadSome(socket);
            }

            Assert.Equal("HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\nContent-Length: 81\r\nConnection: close\r\n\r\n"
                + "Your IP is issuing too many concurrent connections, please rate limit your calls\n", response);
            OverloadTableTests.AssertRow("limits.http_max_conns_per_client", response);
            await Until.True(
                () => agent.Output.Text.Contains("http_max_conns_per_client: from=127.0.0.1 limit=20", StringComparison.Ordinal), "the log line");
        }
        finally
        {
            sockets.ForEach(socket => socket.Dispose());
        }

        await Until.True(agent.Api.HasLeader, "an answer once the connections are gone");
    }

    [Fact]
    public async Task Aborted_blocking_queries_are_cleaned_up()
    {
        ulong index = (await _agent.Api.Get("/v1/kv/abort")).Expect(404).Index;
        for (int i = 0; i < 200; i++)
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync("127.0.0.1", _agent.HttpPort);
            await socket.SendAsync(Encoding.ASCII.GetBytes($"GET /v1/kv/abort?index={index}&wait=5m HTTP/1.1\r\nHost: x\r\n\r\n"));
        }

        Assert.Equal("true", (await _agent.Api.Put("/v1/kv/abort", "x")).Text);
        Assert.True(await _agent.Api.HasLeader());
    }

    private async Task<string> Raw(string request)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", _agent.HttpPort);
        await socket.SendAsync(Encoding.ASCII.GetBytes(request));
        await using var stream = new NetworkStream(socket);
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(20));
    }

    /// <summary>Returns what the agent sends unprompted, or an empty string if nothing arrives within a short timeout.</summary>
    private static async Task<string> ReadSome(Socket socket)
    {
        using var text = new MemoryStream();
        byte[] buffer = new byte[1024];
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
        try
        {
            while (await socket.ReceiveAsync(buffer.AsMemory(), timeout.Token) is var read and > 0) text.Write(buffer, 0, read);
        }
        catch (Exception quiet) when (quiet is OperationCanceledException or SocketException)
        {
            // Nothing more to read.
        }

        return Encoding.ASCII.GetString(text.ToArray());
    }

    /// <summary>An agent without a per-client connection limit.</summary>
    public sealed class WideAgent : IAsyncLifetime
    {
        internal Agent Agent { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Agent = await Agent.StartAsync(new AgentOptions { Config = """{"limits":{"http_max_conns_per_client":0}}""" });

        public ValueTask DisposeAsync()
        {
            Agent.Dispose();
            return default;
        }
    }
}
