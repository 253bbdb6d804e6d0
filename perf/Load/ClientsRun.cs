using System.Diagnostics;
using Consul.Fast.Daemon.Cli.Bench;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Simulates thousands of client agents on one server: they register, idle, receive changes, and optionally lose their server. Reported
/// latencies run from a change to its delivery. Failures are clients that lost their session or registration.
/// </summary>
internal static class ClientsRun
{
    private const int Registrations = 5;
    private static readonly TimeSpan s_settle = TimeSpan.FromSeconds(2);

    public static async Task<LoadReport> ExecuteAsync(LoadOptions options)
    {
        await using var group = new ClientGroup(options);
        var watch = Stopwatch.StartNew();
        for (int round = 0; round < Registrations; round++) await group.EachAsync(static client => client.RegisterAsync());
        Console.WriteLine($"{watch.Elapsed.TotalSeconds:F1} s for {Registrations * group.Clients.Length} registrations");

        await group.StartAsync();
        await RestAsync(options);
        LoadReport report = await ChangeAsync(group, options);
        if (options.Use() is { } use) Console.WriteLine($"{use.Memory / 1e6:F0} MB resident");
        if (options.Victim > 0) await KillAsync(group, options.Victim);
        return report with { Failures = await group.StopAsync() };
    }

    private static async Task RestAsync(LoadOptions options)
    {
        await Task.Delay(s_settle);
        ProcessUsage? before = options.Use();
        await Task.Delay(options.Duration);
        if (options.Use()?.Cpu - before?.Cpu is { } cpu) Console.WriteLine($"{100 * cpu / options.Duration:F1} % of a core at rest");
    }

    private static async Task<LoadReport> ChangeAsync(ClientGroup group, LoadOptions options)
    {
        var meter = new Meter(options);
        var recorder = new Recorder();
        for (int round = 0; round < options.Rounds; round++)
        {
            Task<long[]> arrivals = group.ExpectChangeAsync();
            long begin = Stopwatch.GetTimestamp();
            await group.Clients[0].RegisterAsync();
            foreach (long arrival in await arrivals) recorder.Latencies.Add(arrival - begin);
            await Task.Delay(s_settle);
        }

        return meter.Report(recorder);
    }

    /// <summary>Kills the server in the middle of a wave of registrations.</summary>
    private static async Task KillAsync(ClientGroup group, int victim)
    {
        using Process server = Process.GetProcessById(victim);
        var watch = new Stopwatch();
        await group.EachAsync(async client =>
        {
            await client.RegisterAsync();
            if (client != group.Clients[group.Clients.Length / 2]) return;
            server.Kill();
            watch.Start();
        });
        Console.WriteLine($"{watch.Elapsed.TotalSeconds:F1} s from the kill until all have registered");
    }
}
