using System.Collections.Concurrent;
using System.Diagnostics;
using Consul.Fast.Daemon.Cli.Bench;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Simulates thousands of client agents on one server: they register, idle, receive changes, and optionally lose their server. Reported
/// latencies run from a change to its delivery. Failures are clients that lost their session or registration.
/// </summary>
internal static class ClientsRun
{
    private const int Registrations = 5;
    private const int AtOnce = 256;
    private static readonly TimeSpan s_settle = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    public static async Task<LoadReport> ExecuteAsync(LoadOptions options)
    {
        using var timers = new TimerWheel();
        using var stop = new CancellationTokenSource();
        var settings = new RpcPoolSettings { Datacenter = SimulatedClient.Datacenter };
        await using var pool = new RpcPool(new RpcDialer(new TcpDialer()), settings, timers, NullLogger.Instance);
        SimulatedClient[] clients = [.. Enumerable.Range(0, options.Connections).Select(number => new SimulatedClient(number, pool, options, stop.Token))];

        var watch = Stopwatch.StartNew();
        for (int round = 0; round < Registrations; round++) await EachAsync(clients, static client => client.RegisterAsync());
        Console.WriteLine($"{watch.Elapsed.TotalSeconds:F1} s for {Registrations * clients.Length} registrations");

        var lives = new ConcurrentBag<Task>();
        await EachAsync(clients, async client =>
        {
            await client.OpenSessionAsync();
            Task first = client.NextChange();
            lives.Add(client.LiveAsync());
            await first.WaitAsync(s_patience);
        });
        await RestAsync(options);
        LoadReport report = await ChangeAsync(clients, options);
        if (options.Use() is { } use) Console.WriteLine($"{use.Memory / 1e6:F0} MB resident");
        if (options.Victim > 0) await KillAsync(clients, options.Victim);

        int lost = 0;
        await EachAsync(clients, async client => Interlocked.Add(ref lost, await client.IsWholeAsync() ? 0 : 1));
        await stop.CancelAsync();
        Task ended = Task.WhenAll(lives);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ended.IsFaulted) await ended;
        return report with { Failures = lost };
    }

    private static async Task RestAsync(LoadOptions options)
    {
        await Task.Delay(s_settle);
        ServerUse? before = options.Use();
        await Task.Delay(options.Duration);
        if (options.Use()?.Cpu - before?.Cpu is { } cpu) Console.WriteLine($"{100 * cpu / options.Duration:F1} % of a core at rest");
    }

    private static async Task<LoadReport> ChangeAsync(SimulatedClient[] clients, LoadOptions options)
    {
        var meter = new Meter(options);
        var recorder = new Recorder();
        for (int round = 0; round < options.Rounds; round++)
        {
            Task<long[]> arrivals = Task.WhenAll(clients.Select(static client => client.NextChange()));
            long begin = Stopwatch.GetTimestamp();
            await clients[0].RegisterAsync();
            foreach (long arrival in await arrivals.WaitAsync(s_patience)) recorder.Latencies.Add(arrival - begin);
            await Task.Delay(s_settle);
        }

        return meter.Report(recorder);
    }

    /// <summary>Kills the server in the middle of a wave of registrations.</summary>
    private static async Task KillAsync(SimulatedClient[] clients, int victim)
    {
        using Process server = Process.GetProcessById(victim);
        var watch = new Stopwatch();
        await EachAsync(clients, async client =>
        {
            await client.RegisterAsync();
            if (client != clients[clients.Length / 2]) return;
            server.Kill();
            watch.Start();
        });
        Console.WriteLine($"{watch.Elapsed.TotalSeconds:F1} s from the kill until all have registered");
    }

    private static Task EachAsync(SimulatedClient[] clients, Func<SimulatedClient, Task> work) =>
        Parallel.ForEachAsync(clients, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, (client, _) => new ValueTask(work(client)));
}
