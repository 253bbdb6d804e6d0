using System.Diagnostics;
using Consul.Fast.Daemon.Cli.Bench;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Runs many subscribers to one service, each on its own connection like a real agent. Measures how long an instance change takes to reach
/// all subscribers, and the cost to the server.
/// </summary>
internal static class SubscriptionRun
{
    private const int Instances = 100;

    /// <summary>The delays after the last subscriber connects and between changes.</summary>
    private static readonly TimeSpan s_settle = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    public static async Task<LoadReport> ExecuteAsync(LoadOptions options)
    {
        using BenchConnection writer = await HttpConnection.OpenAsync(options);
        for (int i = 0; i < Instances; i++) await RegisterAsync(writer, i, 0);
        var subscribers = new SubscriberConnection[options.Connections];
        long? before = options.Use()?.Memory;
        for (int i = 0; i < subscribers.Length; i++)
            subscribers[i] = await SubscriberConnection.OpenAsync(options.Host, options.RpcPort, "load", Instances + 1);
        await Task.Delay(s_settle);
        long? asleep = options.Use()?.Memory;
        var meter = new Meter(options);
        var recorder = new Recorder();
        for (int round = 0; round < options.Rounds; round++)
        {
            Task<long>[] events = [.. subscribers.Select(static subscriber => subscriber.NextAsync())];
            long begin = Stopwatch.GetTimestamp();
            await RegisterAsync(writer, round % Instances, round + 1);
            foreach (long arrival in await Task.WhenAll(events)) recorder.Latencies.Add(arrival - begin);
            await Task.Delay(s_pause);
        }

        LoadReport report = meter.Report(recorder);
        foreach (SubscriberConnection subscriber in subscribers) subscriber.Dispose();
        return report with { ConnectionBytes = (double?)(asleep - before) / subscribers.Length };
    }

    private static async Task RegisterAsync(BenchConnection writer, int number, int version)
    {
        string instance = $$$"""
            {"Node":"load{{{number}}}","Address":"10.0.0.1",
            "Service":{"Service":"load","ID":"load","Port":80,"Meta":{"version":"{{{version}}}"}},
            "Check":{"CheckID":"load","Name":"load","Status":"passing","ServiceID":"load"}}
            """;
        await writer.QueryAsync(Requests.Put("/v1/catalog/register", instance));
    }
}
