using System.Net;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests clients that close their sending side after the request, as <c>nc</c> and <c>socat</c> do.</summary>
[Trait("Platform", "uses sockets")]
public sealed class HalfCloseTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private readonly Agent _agent = shared.Agent;

    [Theory]
    [InlineData("PUT /v1/session/create HTTP/1.1\r\nHost: x\r\n\r\n")]
    [InlineData("PUT /v1/kv/a HTTP/1.0\r\nContent-Length: 1\r\n\r\nx")]
    [InlineData("PUT /v1/kv/b HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\ny\r\n0\r\n\r\n")]
    [InlineData("GET /v1/snapshot HTTP/1.1\r\nHost: x\r\n\r\n")]
    public async Task Request_succeeds(string request) => await SendAsync(request);

    [Fact]
    public async Task Join_succeeds() => await SendAsync($"PUT /v1/agent/join/{_agent.LanAddress} HTTP/1.0\r\n\r\n");

    [Fact]
    public async Task Snapshot_is_saved_and_restored()
    {
        (await _agent.Api.Put("/v1/kv/saved", "1")).Expect(200);
        string snapshot = await SendAsync("GET /v1/snapshot HTTP/1.0\r\n\r\n");
        (await _agent.Api.Put("/v1/kv/saved", "2")).Expect(200);

        await SendAsync($"PUT /v1/snapshot HTTP/1.1\r\nHost: x\r\nContent-Length: {snapshot.Length}\r\n\r\n{snapshot}");

        Assert.Equal("1", (await _agent.Api.Get("/v1/kv/saved?raw")).Text);
    }

    /// <summary>A half-close cannot be told from a disconnect, which must release the query.</summary>
    [Theory]
    [InlineData("1.0")]
    [InlineData("1.1")]
    public async Task Blocking_query_returns_the_current_result_immediately(string version)
    {
        (await _agent.Api.Put("/v1/kv/watched", "current")).Expect(200);
        ulong index = (await _agent.Api.Get("/v1/kv/watched")).Index;

        Assert.Equal("current", await SendAsync($"GET /v1/kv/watched?raw&index={index}&wait=10m HTTP/{version}\r\nHost: x\r\n\r\n"));
    }

    /// <summary>Asserts that the status is 200, and returns the body as Latin-1 text.</summary>
    private async Task<string> SendAsync(string request)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(_agent.HttpAddress));
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(Encoding.Latin1.GetBytes(request));
        client.Client.Shutdown(SocketShutdown.Send);
        using var reader = new StreamReader(stream, Encoding.Latin1);
        string response = await reader.ReadToEndAsync().WaitAsync(Until.Deadline);
        Assert.StartsWith("HTTP/1.1 200 ", response, StringComparison.Ordinal);
        return response.Split("\r\n\r\n", 2)[1];
    }
}
