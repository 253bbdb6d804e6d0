using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Neither many connections nor a single busy connection starves other clients.</summary>
[Trait("Platform", "uses sockets")]
public sealed class DescriptorTests
{
    private const string Unlimited = """{"limits":{"http_max_conns_per_client":0}}""";

    [Fact]
    [Trait("LinuxOnly", "needs the reserve of descriptors")]
    public async Task Connections_beyond_the_descriptor_limit_wait_while_others_are_served()
    {
        const int Files = 600;
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = Unlimited, Wrapper = ["prlimit", $"--nofile={Files}:{Files}"] });
        (await agent.Api.Put("/v1/kv/watched", "1")).Expect(200);
        ulong index = (await agent.Api.Get("/v1/kv/watched")).Index;
        byte[] query = Encoding.ASCII.GetBytes($"GET /v1/kv/watched?index={index}&wait=5m HTTP/1.1\r\nHost: x\r\n\r\n");
        var waiting = new List<Socket>();
        try
        {
            for (int i = 0; i < Files; i++) waiting.Add(await ConnectAsync(agent, query));
            await Until.True(() => agent.Output.Text.Contains("Open file limit almost reached", StringComparison.Ordinal), "the line about open files");
            // This request uses a connection that was opened earlier.
            (await agent.Api.Put("/v1/kv/watched", "2")).Expect(200);
            await Until.True(() => waiting.Count(static socket => socket.Available > 0) > Files / 4, "the queries that were accepted to wake");
            Assert.Single(agent.Output.Text.Split('\n'), static line => line.Contains("file limit almost reached", StringComparison.Ordinal));
        }
        finally
        {
            waiting.ForEach(static socket => socket.Dispose());
        }

        using var late = new Api($"http://{agent.HttpAddress}");
        Assert.Equal("2", (await late.Get("/v1/kv/watched?raw")).Expect(200).Text);
    }

    [Fact]
    [Trait("LinuxOnly", "needs the open file limit")]
    public async Task Loopback_may_use_half_of_the_descriptors_by_default()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Wrapper = ["prlimit", "--nofile=800:800"] });
        Assert.Contains("http_max_conns_per_loopback_client = 400", (await agent.Run("info")).Out, StringComparison.Ordinal);
        byte[] query = [.. "GET /v1/kv/watched?index=1000000&wait=5m HTTP/1.1\r\nHost: x\r\n\r\n"u8];
        var watchers = new List<Socket>();
        try
        {
            while (watchers.Count < 230) watchers.Add(await ConnectAsync(agent, query));
            using var other = new Api($"http://{agent.HttpAddress}");
            (await other.Put("/v1/kv/other", "1")).Expect(200);

            while (watchers.Count < 400) watchers.Add(await ConnectAsync(agent, query));
            await Until.True(() => agent.Output.Text.Contains("from=127.0.0.1 limit=400", StringComparison.Ordinal), "the rejection");
        }
        finally
        {
            watchers.ForEach(static socket => socket.Dispose());
        }
    }

    [Fact]
    public async Task Pipelining_client_does_not_starve_others()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = Unlimited });
        byte[] requests = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("GET /v1/kv/none HTTP/1.1\r\nHost: x\r\n\r\n", 2000)));
        using Socket busy = await ConnectAsync(agent, requests);
        using var stop = new CancellationTokenSource();
        var responses = new byte[1024 * 1024];
        Task reading = Task.Run(() => UntilStopped(() => busy.ReceiveAsync(responses, stop.Token)));
        Task writing = Task.Run(() => UntilStopped(() => busy.SendAsync(requests, stop.Token)));
        for (int i = 0; i < 50; i++)
        {
            // Use a new connection for each request, because connections are distributed across threads.
            using var other = new Api($"http://{agent.HttpAddress}");
            (await other.Get("/v1/status/leader").WaitAsync(TimeSpan.FromSeconds(5))).Expect(200);
        }

        Assert.False(reading.IsCompleted || writing.IsCompleted);
        await stop.CancelAsync();
        await Task.WhenAll(reading, writing);
    }

    private static async Task<Socket> ConnectAsync(Agent agent, byte[] request)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", agent.HttpPort);
        await socket.SendAsync(request);
        return socket;
    }

    private static async Task UntilStopped(Func<ValueTask<int>> transfer)
    {
        try
        {
            while (await transfer() > 0) ;
        }
        catch (OperationCanceledException)
        {
            // The test is over.
        }
    }
}
