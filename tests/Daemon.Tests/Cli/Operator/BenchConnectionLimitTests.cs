using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary><c>bench</c> against an idle server whose responses take 0.1 s, so that 64 connections carry 640 requests a second.</summary>
public sealed class BenchConnectionLimitTests
{
    private static readonly string[] s_run = ["bench", "-work=path", "-path=/v1/kv/a", "-rate=2000", "-duration=200ms", "-grace=2m"];

    [Theory]
    [InlineData(0, int.MaxValue, 200, 4096, null)]
    [InlineData(100, int.MaxValue, 90, 90, "the value 4196 for limits.http_max_conns_per_client")]
    [InlineData(0, 75, 64, 64, "the agent accepts no more from this host (status 429: too many)")]
    public async Task Connections_open_on_demand_within_the_limits(int reported, int enforced, int min, int max, string? limit)
    {
        JsonElement report = await RunAsync(reported, enforced);

        Assert.InRange(report.GetProperty("Connections").GetInt32(), min, max);
        Assert.Equal((400, 0), (report.GetProperty("Requests").GetInt32(), report.GetProperty("Failures").GetArrayLength()));
        if (limit is not null) Assert.Contains(limit, report.GetProperty("ConnectionLimit").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Number_of_connections_that_is_set_stays_and_is_named()
    {
        JsonElement report = await RunAsync(0, int.MaxValue, "-connections=100");

        Assert.Matches(
            "^bench kept its 100 connections busy at .* ms per request, so the cluster may hold more: raise -connections, or omit it$",
            report.GetProperty("ConnectionLimit").GetString());
    }

    /// <param name="reported">The limit on connections in the agent's settings.</param>
    /// <param name="enforced">The number of connections that the server accepts in all.</param>
    private static async Task<JsonElement> RunAsync(int reported, int enforced, params string[] flags)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task<CliRun> running = CliRun.Create([.. s_run, "-format=json", $"-http-addr={listener.LocalEndpoint}", .. flags]);
        using var end = new CancellationTokenSource();
        List<Task> connections = [];
        for (Task<TcpClient> next; await Task.WhenAny(running, next = listener.AcceptTcpClientAsync(end.Token).AsTask()) == next;)
            connections.Add(ServeAsync(await next, reported, isRejected: connections.Count >= enforced, end.Token));
        await end.CancelAsync();
        // The command resets or abandons its connections.
        await Task.WhenAny(Task.WhenAll(connections));
        CliRun run = await running;
        Assert.True(run.Exit == 0, run.Error);
        return JsonElement.Parse(run.Out);
    }

    private static async Task ServeAsync(TcpClient client, int reported, bool isRejected, CancellationToken end)
    {
        using (client)
        {
            byte[] request = new byte[1000];
            while (await client.GetStream().ReadAsync(request, end) > 0)
            {
                if (request.AsSpan().StartsWith("GET /v1/kv/"u8)) await Task.Delay(100, end);
                string body = isRejected ? "too many" : $$"""{"DebugConfig":{"HTTPMaxConnsPerClient":{{reported}} } }""";
                string response = $"HTTP/1.1 {(isRejected ? 429 : 200)} X\r\nContent-Length: {body.Length}\r\n\r\n{body}";
                await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(response), end);
            }
        }
    }
}
