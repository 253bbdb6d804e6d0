using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Measures the CPU time of a client agent that runs 2,500 TCP and 2,500 HTTP checks every 10 seconds.</summary>
[Trait("Suite", "Release")]
public sealed class ExternalCheckLoadTests(ITestOutputHelper log)
{
    private const int Nodes = 50, ChecksPerNode = 100, Checks = Nodes * ChecksPerNode;
    private const int MeasuredRuns = 3 * Checks;
    private const double RunsPerSecond = Checks / 10.0;

    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(3);

    private int _runs;

    [Fact]
    public async Task Five_thousand_checks_need_a_third_of_a_core_and_write_nothing()
    {
        using var target = new TcpListener(IPAddress.Loopback, 0);
        target.Start();
        using var stop = new CancellationTokenSource();
        Task serving = AcceptAsync(target, stop.Token);
        using Agent server = await Agent.StartRegisteredAsync(new AgentOptions { Flags = [AgentOptions.RelaxedGossipFlag] });
        using var clients = new Cluster();
        Agent runner = await clients.ClientAsync(
            "runner", "\"external_checks\":{\"enabled\":true,\"allowed_networks\":[\"127.0.0.1/32\"]}", $"-retry-join={server.LanAddress}");
        for (int node = 0; node < Nodes; node++)
            (await server.Api.Put("/v1/catalog/register", CreateNode($"db-{node}", target.LocalEndpoint))).Expect(200);
        await Until.True(
            async () => (await server.Api.Get("/v1/health/state/critical")).Json.GetArrayLength() == 0, "all checks to pass", s_deadline);
        // A check's second run comes earlier than its interval.
        await UntilRunsAsync(Checks);

        using var process = Process.GetProcessById(runner.ProcessId);
        ulong index = (await server.Api.Get("/v1/health/state/critical")).Index;
        (TimeSpan cpuBefore, Stopwatch elapsed) = (process.TotalProcessorTime, Stopwatch.StartNew());
        await UntilRunsAsync(MeasuredRuns);
        process.Refresh();
        double cores = (process.TotalProcessorTime - cpuBefore).TotalSeconds / (MeasuredRuns / RunsPerSecond);
        double rate = MeasuredRuns / elapsed.Elapsed.TotalSeconds;
        log.WriteLine($"{rate:F0} runs per second, {cores:F3} cores at {RunsPerSecond} per second, {runner.ResidentBytes >> 20} MiB");

        Assert.Equal(index, (await server.Api.Get("/v1/health/state/critical")).Index);
        Assert.InRange(rate, 0.9 * RunsPerSecond, 1.1 * RunsPerSecond);
        Assert.InRange(cores, 0, 1.0 / 3);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
    }

    private static string CreateNode(string name, EndPoint target) => JsonSerializer.Serialize(new
    {
        Node = name,
        Address = "127.0.0.1",
        NodeMeta = new Dictionary<string, string> { ["external-node"] = "true" },
        Checks = Enumerable.Range(0, ChecksPerNode).Select(i => new
        {
            Name = $"check-{i}",
            Definition = new { TCP = i % 2 == 0 ? $"{target}" : "", HTTP = i % 2 == 0 ? "" : $"http://{target}/", Interval = "10s" },
        }),
    });

    private static async Task RespondAsync(Socket socket)
    {
        using (socket)
        {
            // A reset after the agent has closed its side keeps the host's ports out of TIME_WAIT.
            socket.LingerState = new LingerOption(enable: true, 0);
            var buffer = new byte[1024];
            if (await socket.ReceiveAsync(buffer) == 0) return;
            await socket.SendAsync("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"u8.ToArray());
            await socket.ReceiveAsync(buffer);
        }
    }

    private async Task AcceptAsync(TcpListener target, CancellationToken stop)
    {
        while (true)
        {
            _ = RespondAsync(await target.AcceptSocketAsync(stop));
            Interlocked.Increment(ref _runs);
        }
    }

    private Task UntilRunsAsync(int count)
    {
        int end = Volatile.Read(ref _runs) + count;
        return Until.True(() => Volatile.Read(ref _runs) >= end, $"{count} runs", s_deadline);
    }
}
