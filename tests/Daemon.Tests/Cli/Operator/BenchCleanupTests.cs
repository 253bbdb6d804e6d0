using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Cli.Bench;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary><c>bench</c> leaves no keys that <c>-cleanup</c> cannot find, and deletes none without proof that they are its own.</summary>
public sealed class BenchCleanupTests
{
    private const string Name = "bench-0123456789ab";

    [Theory]
    [InlineData("put", $"PUT /v1/kv/{Name}/0/10?flags=10000", "1 of its writes got no response, and may still be applied")]
    [InlineData("get", $"GET /v1/kv/{Name}/first", null)]
    public async Task Marker_remains_while_a_write_may_be_applied(string work, string hanging, string? error)
    {
        using StubAgent agent = new StubAgent { Otherwise = (200, "[]") }.Respond(hanging, "", status: 0);
        using var interrupt = new CancellationTokenSource();
        agent.Hanging += interrupt.Cancel;
        var set = new FlagSet();
        var flags = new BenchFlags(set);
        Assert.True(set.TryParse([$"-work={work}", "-connections=1", "-duration=1m", "-grace=100ms"], out _));
        Assert.True(ConsulClient.TryCreate(new ClientSettings { Address = agent.Address }, out ConsulClient? created, out _));
        using ConsulClient client = created!;
        client.Interrupted = interrupt.Token;
        var target = new BenchTarget(client, flags, isStale: false);
        var data = new BenchData(target, Name) { Abandoned = new(TimeSpan.FromMilliseconds(10)) };
        await using (Workload workload = Workload.Create(target, data))
        {
            await workload.PrepareAsync();
            Assert.Equal(1, (await workload.MeasureAsync(0, new BenchTally())).Tally.Failures[BenchRun.NoResponse]);
        }

        Assert.Equal(error, await data.RemoveAsync());

        Assert.Equal(error is null, agent.Requests.Exists(static request => request.Contains("?keys", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Abandoned_write_ends_with_its_response_or_its_connection(bool responds)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using TcpClient agent = await listener.AcceptTcpClientAsync();
        var abandoned = new AbandonedWrites(TimeSpan.FromMinutes(1));
        using var channel = new HttpChannel(_ => Task.FromResult<Stream>(client.GetStream()), abandoned);
        using var giveUp = new CancellationTokenSource();
        Task<string?> write = channel.ExchangeAsync("PUT / HTTP/1.1\r\n\r\n"u8.ToArray(), needsResult: true, giveUp.Token).AsTask();
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);
        channel.Dispose();

        Task<int> unfinished = abandoned.WaitAsync();

        Assert.False(unfinished.IsCompleted);
        if (responds) await agent.GetStream().WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
        else agent.Close();
        Assert.Equal(0, await unfinished);
    }

    [Theory]
    [InlineData(Name, "3/07", true)]
    [InlineData(Name, "notes", false)]
    [InlineData("bench-results", "3/07", false)]
    public async Task Keys_without_a_marker_are_named_but_never_deleted(string name, string key, bool isNamed)
    {
        using StubAgent agent = new StubAgent()
            .Respond("GET /v1/kv/bench-?keys=&separator=%2F", $"[\"{name}/\"]")
            .Respond($"GET /v1/kv/{name}/?keys=", $"[\"{name}/{key}\"]");

        CliRun run = await agent.Run("bench", "-cleanup");

        Assert.Contains($"GET /v1/kv/{name}/run", agent.Requests);
        Assert.Equal((0, isNamed), (run.Exit, run.Error.Contains($"kv delete -recurse {name}/", StringComparison.Ordinal)));
        Assert.DoesNotContain(agent.Requests, static request => request.StartsWith("DELETE", StringComparison.Ordinal));
    }
}
